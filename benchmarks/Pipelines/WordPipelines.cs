using Cluster.Data;

namespace Cluster.Benchmarks.Pipelines;

/// <summary>The word count as pipelines. The silos load this class, so it holds nothing else.</summary>
internal static class WordPipelines
{
    private static readonly char[] Spaces = ['\t', '\n', '\v', '\f', '\r', ' '];

    /// <summary>The form that has a mapper of its own on the silos.</summary>
    public static Dataset<KeyValuePair<string, long>> Recognised(ClusterData data, string input) =>
        data.ReadText(input).SelectMany(line => line.Words()).CountByKey();

    /// <summary>The same with a function that the silos call for each line, and that reads its bytes.</summary>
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

    /// <summary>The same with a function that makes a string of each word.</summary>
    public static Dataset<KeyValuePair<string, long>> Called(ClusterData data, string input) =>
        data.ReadText(input).SelectMany(line => line.Split(Spaces, StringSplitOptions.RemoveEmptyEntries)).CountByKey();
}
