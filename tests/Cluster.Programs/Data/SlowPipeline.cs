using Cluster.Data;

namespace Cluster.Programs.Data;

/// <summary>
/// Counts the distinct words of each length, both in LINQ and as a pipeline. The pipeline has three shuffles, and waits at a gate after the
/// first.
/// </summary>
public static class SlowPipeline
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(10);

    /// <summary>Blocks on the word <see cref="SlowWordMapper.Held"/> until the file <paramref name="gate"/> exists.</summary>
    public static Dataset<Length> Lengths(ClusterData data, string input, string gate) => data.ReadText(input)
        .SelectMany(line => line.Split(' '))
        .CountByKey()
        .GroupBy(word => Pass(word.Key, gate).Length)
        .Select(words => new Length(words.Key, words.Count(), words.Sum(word => word.Value), words.Max(word => word.Key)))
        .OrderByDescending(length => length.Words);

    /// <summary>The same in LINQ.</summary>
    public static IEnumerable<Length> Lengths(IEnumerable<string> lines) => lines
        .SelectMany(line => line.Split(' '))
        .CountBy(word => word)
        .GroupBy(word => word.Key.Length)
        .Select(words => new Length(
            words.Key, words.Count(), words.Sum(word => (long)word.Value), words.Select(word => word.Key).Max(StringComparer.Ordinal)!))
        .OrderByDescending(length => length.Words).ThenBy(length => length.Characters);

    /// <summary>Each line with its length. The map task of the last line stops at the gate.</summary>
    public static Dataset<Line> Lines(ClusterData data, string input, string gate) =>
        data.ReadText(input).Select(line => new Line(Pass(line, gate), line.Length));

    private static string Pass(string word, string gate)
    {
        while (word == SlowWordMapper.Held && !File.Exists(gate))
            Thread.Sleep(Look);

        return word;
    }

    /// <summary>The words of one length.</summary>
    public sealed record Length(int Characters, long Different, long Words, string Last);

    public sealed record Line(string Text, int Characters);
}
