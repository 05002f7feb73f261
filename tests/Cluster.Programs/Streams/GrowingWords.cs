using Cluster.Streams;

namespace Cluster.Programs.Streams;

/// <summary>Counts the words of growing files, and copies their lines. The silos load it without the test libraries.</summary>
public static class GrowingWords
{
    public static StreamOutputs Of(ClusterStreams streams, string input, string counts, string copy)
    {
        var lines = streams.From(new TextFiles(input));
        return lines.SelectMany(line => line.Split(' ')).CountByKey().To(new JsonOutput<KeyValuePair<string, long>>(counts))
            .And(lines.To(new TextOutput(copy)));
    }
}
