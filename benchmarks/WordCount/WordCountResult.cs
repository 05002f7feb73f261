using System.Security.Cryptography;

namespace Cluster.Benchmarks.WordCount;

/// <summary>Summarizes the result of a word count, so that contenders can be compared.</summary>
internal static class WordCountResult
{
    public static string Of(string output, long total, long distinct)
    {
        using var stream = File.OpenRead(output);
        return $"{total} words, {distinct} distinct, file {Convert.ToHexStringLower(SHA256.HashData(stream))[..16]}";
    }
}
