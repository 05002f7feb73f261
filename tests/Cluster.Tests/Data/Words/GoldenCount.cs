using System.Security.Cryptography;
using System.Text;
using Cluster.Data;

namespace Cluster.Tests.Data;

/// <summary>The expected result of a word count.</summary>
internal sealed record GoldenCount(long Total, long Distinct, long Empty, IReadOnlyList<JobEntry> Top, string Sha256)
{
    /// <summary>Checks all words with their counts, in the order of the words' bytes.</summary>
    public void Check(IEnumerable<(string Word, long Count)> words) =>
        Assert.Equal(Sha256, Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(words.Select(word => $"{word.Word}\t{word.Count}\n"))))));

    public void Check(JobResult result)
    {
        Assert.Equal(Total, result.Total);
        Assert.Equal(Distinct, result.Distinct);
        Assert.Equal(Empty, result.Empty);
        Assert.Equal(Sha256, result.Sha256);
        Assert.Equal(Top.Select(entry => entry.Value), result.Top.Take(Top.Count).Select(entry => entry.Value));

        // The golden list breaks ties by first appearance, and ours by word. Compare only the words above the lowest count.
        var sure = Top.Where(entry => entry.Value > Top[^1].Value).OrderBy(entry => entry.Key, StringComparer.Ordinal);
        Assert.Equal(sure, result.Top.Take(sure.Count()).OrderBy(entry => entry.Key, StringComparer.Ordinal));
    }
}
