namespace Cluster.Data;

/// <summary>String helpers for pipelines.</summary>
public static class TextExtensions
{
    private static readonly char[] Spaces = ['\t', '\n', '\v', '\f', '\r', ' '];

    /// <summary>
    /// Splits a string into words as defined by <see cref="WordDefinition.Ascii"/>.
    /// <c>ReadText(path).SelectMany(line =&gt; line.Words()).CountByKey()</c> runs as fast as <see cref="ClusterData.WordCountAsync"/>.
    /// </summary>
    public static IEnumerable<string> Words(this string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.Split(Spaces, StringSplitOptions.RemoveEmptyEntries);
    }
}
