using Cluster.Data;

namespace Cluster.Benchmarks.Pipelines;

/// <summary>The word count as pipelines. The silos load this class, so it holds nothing else.</summary>
internal static class WordPipelines
{
    private static readonly char[] Spaces = ['\t', '\n', '\v', '\f', '\r', ' '];

    /// <summary>The form that the silos recognize and run with a specialized mapper.</summary>
    public static Dataset<KeyValuePair<string, long>> Recognised(ClusterData data, string input) =>
        data.ReadText(input).SelectMany(line => line.Words()).CountByKey();

    /// <summary>Uses a custom function that splits the bytes of each line.</summary>
    public static Dataset<KeyValuePair<string, long>> CalledWithBytes(ClusterData data, string input) =>
        data.ReadText(input).SelectMany((line, words) =>
        {
            var start = 0;
            for (var at = 0; at <= line.Length; at++)
            {
                if (at == line.Length || line[at] is (byte)' ' or (>= (byte)'\t' and <= (byte)'\r'))
                {
                    if (at > start)
                        words.Add(line[start..at]);

                    start = at + 1;
                }
            }
        }).CountByKey();

    /// <summary>Uses a custom function that allocates a string for each word.</summary>
    public static Dataset<KeyValuePair<string, long>> Called(ClusterData data, string input) =>
        data.ReadText(input).SelectMany(line => line.Split(Spaces, StringSplitOptions.RemoveEmptyEntries)).CountByKey();
}
