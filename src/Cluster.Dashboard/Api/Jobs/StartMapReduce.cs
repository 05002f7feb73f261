namespace Cluster.Dashboard.Api;

/// <summary>A request to start a job with a custom mapper and reducer.</summary>
internal sealed record StartMapReduce : StartJob
{
    /// <summary>The full name of a public class that derives from Cluster.Data.Mapper.</summary>
    public required string Mapper { get; init; }

    /// <summary>The full name of a public class that derives from Cluster.Data.Reducer.</summary>
    public required string Reducer { get; init; }

    /// <summary>
    /// The assembly file that contains both classes, in the folder that the silos allow. Omit it if the silos already have them.
    /// </summary>
    public string? Assembly { get; init; }

    /// <summary>Settings passed to the mapper and the reducer before their first call.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    protected override MapReduceOptions CreateOptions() =>
        new() { Paths = Paths, Mapper = Mapper, Reducer = Reducer, Assembly = Assembly, Settings = Settings };
}
