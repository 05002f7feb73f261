namespace Cluster.Dashboard.Components;

/// <summary>Values of <see cref="JobStatus.Kind"/>. Any other value is the class of a mapper.</summary>
internal static class JobKinds
{
    public const string WordCount = "WordCount";
    public const string Pipeline = "Pipeline";
}
