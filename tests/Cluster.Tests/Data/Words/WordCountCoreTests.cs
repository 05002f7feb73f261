using System.Text;
using Cluster.Data;
using Cluster.Silo;
using CsCheck;

namespace Cluster.Tests.Data;

/// <summary>Splitting, scanning, folding and merging never change the counts.</summary>
public sealed class WordCountCoreTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-core-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    public static TheoryData<string, WordDefinition> Cases() => WordCountGoldenTests.Cases();

    [LongestTheory]
    [MemberData(nameof(Cases))]
    public void Count_OfABundledText_IsTheGoldenOne_WhateverTheSplits(string text, WordDefinition words)
    {
        var options = new WordCountOptions { Paths = [Golden.PathOf(text)], Words = words, Top = 20 };
        foreach (var (splitBytes, partitions) in new[] { (1L << 30, 1), (333_333, 5), (10_007, 3) })
            Golden.Of(text, words).Check(LocalCount.Run(options, splitBytes, partitions));
    }

    [Theory]
    [InlineData(WordDefinition.Ascii)]
    [InlineData(WordDefinition.Unicode)]
    [InlineData(WordDefinition.Space)]
    public void Count_WithTablesThatOverflow_AndMemoryThatIsShort_IsTheGoldenOne(WordDefinition words)
    {
        const string text = "wordnet-sample.txt";
        var tight = new ClusterDataOptions { TableBytes = 200_000, MemoryBytes = 300_000, WorkFolder = _folder };
        var options = new WordCountOptions { Paths = [Golden.PathOf(text)], Words = words, Top = 20 };

        Golden.Of(text, words).Check(LocalCount.Run(options, 1_000_000, 2, tight));

        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public void Count_OfAnyBytes_DoesNotDependOnSplitsAndPartitions()
    {
        var file = Path.Combine(_folder, "any");
        var line = Gen.OneOf<byte>(0x20, 0x0A, 0x0D, 0x09, 0x61, 0x62, 0xC2, 0x85, 0xA0, 0xE3, 0x80, 0xFF).Array[0, 200];
        Gen.Select(line, Gen.Int[1, 60], Gen.Int[1, 5], Gen.Enum<WordDefinition>()).Sample(
            (bytes, splitBytes, partitions, words) =>
            {
                File.WriteAllBytes(file, bytes);
                var options = new WordCountOptions { Paths = [file], Words = words, Top = 3, Encoding = LossyFor(words) };
                var whole = LocalCount.Run(options, 1 << 20, 1);
                var split = LocalCount.Run(options, splitBytes, partitions);
                if (words != WordDefinition.Text)
                    Assert.Equal(NaiveWords.Count(bytes, words).OrderBy(pair => pair.Key, StringComparer.Ordinal), CountsOf(bytes, words));

                Assert.Equivalent(whole, split);
                Assert.Equal(whole.Sha256, split.Sha256);
            },
            iter: SampleSize.Of(400),
            threads: 1);
    }

    [Fact]
    public void Count_WithFoldedCase_JoinsWordsThatDifferInCaseOnly()
    {
        var result = Count("The THE the tHé ΔΈΛΤΑ δέλτα K k", new WordCountOptions { Paths = [], FoldCase = true });

        Assert.Equal([new("the", 3), new("k", 2), new("δέλτα", 2), new("thé", 1)], result.Top);
    }

    [Fact]
    public void Count_WithFoldedCase_TakesTheCapitalIWithADotForAnI()
    {
        var result = Count("İstanbul istanbul ISTANBUL İ", new WordCountOptions { Paths = [], FoldCase = true });

        Assert.Equal([new("istanbul", 3), new("i", 1)], result.Top);
    }

    [Theory]
    [InlineData("Hello, \"world\"! (It's 3.14; or 1,000.5?)", "1,000.5|3.14|Hello|It's|or|world")]
    [InlineData("_emphasis_ snake_case __init__ e-mail", "e|emphasis|init|mail|snake_case")]
    [InlineData("don’t ‘quoted’ rock’n’roll 'tis dogs'", "dogs|don’t|quoted|rock’n’roll|tis")]
    [InlineData("你好，世界。カタカナ ひら", "カタカナ|ひ|ら|世|好|你|界")]
    [InlineData("co\u00ADop nai\u0308ve \u200Fצה\"ל\u200F", "co\u00ADop|nai\u0308ve|צה\"ל")]
    [InlineData("... -- 👍 $ § _ '", "")]
    public void Count_OfTextWords_LeavesOutThePunctuationAroundThem(string text, string words)
    {
        var result = Count(text, new WordCountOptions { Paths = [], Words = WordDefinition.Text });

        Assert.Equal(
            words.Split('|', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal),
            result.Top.Select(entry => entry.Key).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Count_WithStopWords_LeavesThemOut_AfterFolding()
    {
        var result = Count("The cat AND the Hat", new WordCountOptions { Paths = [], FoldCase = true, StopWords = ["The", "and"] });

        Assert.Equal([new("cat", 1), new("hat", 1)], result.Top);
        Assert.Equal(2, result.Total);
    }

    [Fact]
    public void Count_WithStopWordsAndCaseAsItIs_LeavesOutTheExactWordOnly()
    {
        var result = Count("The the The", new WordCountOptions { Paths = [], StopWords = ["the"] });

        Assert.Equal([new("The", 2)], result.Top);
    }

    [Fact]
    public void Count_OfInvalidUtf8_ReplacesEachMaximalSubpart_IfLossy()
    {
        // A truncated three-byte sequence is one replacement, two stray bytes are two.
        byte[] text = [.. "a "u8, 0xE2, 0x82, .. " b"u8, 0xFF, 0xFE, .. "\n"u8];

        var lossy = Count(text, new WordCountOptions { Paths = [], Words = WordDefinition.Unicode, Encoding = "utf-8-lossy" });
        Assert.Equal([new("a", 1), new("b\uFFFD\uFFFD", 1), new("\uFFFD", 1)], lossy.Top);
        var ascii = Count(text, new WordCountOptions { Paths = [] });
        Assert.Equal(3, ascii.Distinct);
        Assert.NotEqual(ascii.Sha256, lossy.Sha256);
    }

    [Fact]
    public void Count_OfSpaceWords_CountsEmptyOnes_AndDropsOneCarriageReturn()
    {
        var result = Count("a  b\r\n\r\n c\r\r\nd", new WordCountOptions { Paths = [], Words = WordDefinition.Space });

        Assert.Equal([new("a", 1), new("b", 1), new("c\r", 1), new("d", 1)], result.Top);
        Assert.Equal(3, result.Empty);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("\n", 2)]
    [InlineData("a", 0)]
    [InlineData("a\n", 1)]
    [InlineData("a ", 1)]
    public void Count_OfSpaceWords_CountsTheLineAfterTheLastLineFeed(string text, long empty) =>
        Assert.Equal(empty, Count(text, new WordCountOptions { Paths = [], Words = WordDefinition.Space }).Empty);

    [Fact]
    public void Count_OfAWordOf100Kilobytes_AcrossManySplits_CountsItOnce()
    {
        var word = new string('x', 100_000);
        var result = Count($"a {word}\n{word} b {word}", new WordCountOptions { Paths = [], Top = 1 }, splitBytes: 1000);

        Assert.Equal(new JobEntry(word, 3), Assert.Single(result.Top));
        Assert.Equal(5, result.Total);
    }

    private static string? LossyFor(WordDefinition words) => words is WordDefinition.Unicode or WordDefinition.Text ? "utf-8-lossy" : null;

    private JobResult Count(string text, WordCountOptions options, long splitBytes = 7) =>
        Count(Encoding.UTF8.GetBytes(text), options, splitBytes);

    private JobResult Count(byte[] text, WordCountOptions options, long splitBytes = 7)
    {
        var file = Path.Combine(_folder, "text");
        File.WriteAllBytes(file, text);
        return LocalCount.Run(options with { Paths = [file] }, splitBytes, 2);
    }

    private IEnumerable<KeyValuePair<string, long>> CountsOf(byte[] text, WordDefinition words)
    {
        var result = Count(text, new WordCountOptions { Paths = [], Words = words, Top = 10_000, Encoding = LossyFor(words) });
        var counts = NaiveWords.Merge(result.Top.Select(entry => KeyValuePair.Create(entry.Key, entry.Value)));
        if (result.Empty > 0)
            counts[""] = result.Empty;

        return counts.OrderBy(pair => pair.Key, StringComparer.Ordinal);
    }
}
