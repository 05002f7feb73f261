using System.Text;
using Cluster.Data;
using Cluster.Silo.Files;
using Cluster.Tests.Formats;
using CsCheck;

namespace Cluster.Tests.Data;

/// <summary>Tests encodings with and without a byte order mark, compressed files and binary files.</summary>
public sealed class TextFormatTests : IDisposable
{
    private const string Text = "café Café Straße naïve café über\n";

    private static readonly JobEntry[] Counts = [new("café", 2), new("Café", 1), new("Straße", 1), new("naïve", 1), new("über", 1)];

    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-text-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    [InlineData("utf-32BE")]
    [InlineData("gb18030")]
    public void Text_WithAByteOrderMark_IsReadInItsEncoding(string encoding)
    {
        Check(Count(Encode("\uFEFF" + Text, encoding)));
        Check(Count(Encode("\uFEFF" + Text, encoding), "windows-1252"));
        Assert.Equal(0, Count(Encode("\uFEFF", encoding)).Total);
    }

    [Theory]
    [InlineData("windows-1252")]
    [InlineData("cp1252")]
    [InlineData("1252")]
    [InlineData("latin1")]
    [InlineData("iso-8859-15")]
    [InlineData("IBM850")]
    [InlineData("IBM037")]
    [InlineData("utf8")]
    [InlineData("utf-16")]
    [InlineData("utf-32BE")]
    public void Text_InTheEncodingThatIsNamed_IsReadInIt(string encoding) => Check(Count(Encode(Text, encoding), encoding));

    [Theory]
    [InlineData("gbk", "你好 世界 你好")]
    [InlineData("big5", "你好 世界 你好")]
    [InlineData("gb18030", "你好 世界 你好")]
    [InlineData("iso-2022-jp", "こんにちは 世界 こんにちは")]
    [InlineData("shift_jis", "こんにちは 世界 こんにちは")]
    [InlineData("euc-jp", "こんにちは 世界 こんにちは")]
    [InlineData("euc-kr", "안녕 세계 안녕")]
    public void AsianText_InTheEncodingThatIsNamed_IsReadInIt(string encoding, string text)
    {
        var words = text.Split(' ');

        Assert.Equal([new(words[0], 2), new(words[1], 1)], Count(Encode(text, encoding), encoding).Top);
    }

    [Theory]
    [InlineData("utf-16", "the cat and the dog\n")]
    [InlineData("utf-16BE", "the cat and the dog\n")]
    [InlineData("utf-16", "привет мир и привет\n")]
    [InlineData("utf-16BE", "你好 世界 你好\n")]
    [InlineData("utf-32", "the cat and the dog\n")]
    [InlineData("utf-32BE", "the cat and the dog\n")]
    public void WideText_WithoutAMark_IsRefused_UntilItsEncodingIsNamed(string encoding, string text)
    {
        var error = Assert.Throws<InputException>(() => Count(Encode(text, encoding), words: WordDefinition.Unicode));

        Assert.Contains("is not utf-8 text", error.Message, StringComparison.Ordinal);
        Assert.Equal(Count(Encode(text, "utf-8")).Sha256, Count(Encode(text, encoding), encoding).Sha256);
    }

    [Theory]
    [InlineData("one\0two\0three\0")]
    [InlineData("abc\0def\0")]
    [InlineData("\0\0\0\0")]
    [InlineData("a\0 b")]
    public void Bytes_WithNuls_AreCountedAsTheyAre(string text) =>
        Assert.Equal(text.Split(' ').Order(StringComparer.Ordinal), Count(Encoding.UTF8.GetBytes(text)).Top.Select(entry => entry.Key));

    [LongestFact]
    public void Text_InAnyEncoding_IsCountedAlike_WhateverTheSplits()
    {
        var word = Gen.OneOf("a", "the", "é", "ß", "word", "\u0A0A", "詩", "\n", "\n", "\r\n", "  ");
        var encoding = Gen.OneOf("utf-8", "utf-16", "utf-16BE", "utf-32", "utf-32BE", "gb18030");
        Gen.Select(word.Array[0, 60], encoding, Gen.Int[1, 60], Gen.Enum<WordDefinition>(), Gen.Bool).Sample(
            (words, name, splitBytes, definition, isMarked) =>
            {
                var text = string.Join(' ', words);
                var plain = Count(Encoding.UTF8.GetBytes(text), words: definition);
                var file = Encode((isMarked ? "\uFEFF" : "") + text, name);
                var other = Count(file, isMarked ? null : name, definition, splitBytes);
                Assert.Equal((plain.Sha256, plain.Total, plain.Empty), (other.Sha256, other.Total, other.Empty));
            },
            iter: 500,
            threads: 1);
    }

    [Theory]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    public void Text_InGzip_IsDecompressed(string encoding, bool isMarked)
    {
        var text = Encode((isMarked ? "\uFEFF" : "") + Text, encoding);

        Check(Count(Packed.Gzip(text)));
        Check(Count([.. Packed.Gzip(text[..20]), .. Packed.Gzip(text[20..])]));
        Assert.Equal(0, Count(Packed.Gzip([])).Total);
    }

    [Fact]
    public void Gzip_OfAnyLength_IsReadToItsEnd() => Gen.Select(Gen.Byte[97, 122].Array[0, 30_000], Gen.Int[1, 3]).Sample(
        (letters, members) =>
        {
            var member = Packed.Gzip(letters);
            Assert.Equal(letters.Length > 0 ? 1 : 0, Count([.. Enumerable.Repeat(member, members).SelectMany(bytes => bytes)]).Total);
        },
        iter: 200,
        threads: 1);

    [Fact]
    public void Gzip_ThatIsDamagedOrCutOff_IsRefused_ByName()
    {
        var whole = Packed.Gzip(Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, 5000).Select(i => $"word{i * 7919 % 10007} "))));
        byte[] damaged = [.. whole];
        damaged[^6] ^= 0x55;

        foreach (var file in new[] { damaged, whole[..^200], whole[..^8], whole[..^1], [.. whole, .. whole[..100]] })
        {
            var error = Assert.Throws<InputException>(() => Count(file));
            Assert.Contains(Path.Combine(_folder, "text"), error.Message, StringComparison.Ordinal);
            Assert.Contains("gzip -t", error.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("504B030414000000")]
    [InlineData("FD377A585A00")]
    public void Archive_IsRefusedAsText_ButItsBytesCanBeCounted(string signature)
    {
        byte[] file = [.. Convert.FromHexString(signature), .. " the rest"u8];

        foreach (var content in new[] { file, Packed.Gzip(file) })
        {
            var error = Assert.Throws<InputException>(() => Count(content, words: WordDefinition.Text));
            Assert.Contains($"Line 1 of {Path.Combine(_folder, "text")} is not utf-8 text", error.Message, StringComparison.Ordinal);
            Assert.Equal(3, Count(content).Total);
        }
    }

    [Fact]
    public void Options_WithAnUnknownEncoding_AreRefused() => Assert.Contains(
        "The encoding 'klingon' is not known",
        Assert.Throws<ArgumentException>(
            () => JobOptionsValidation.ThrowIfInvalid("job", new WordCountOptions { Paths = ["/a"], Encoding = "klingon" }))
            .Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("utf-8", "FF")]
    [InlineData("utf-8", "E8A9")]
    [InlineData("utf-16", "00D8")]
    [InlineData("gbk", "817F")]
    public void Text_WithOneDamagedCharacter_IsRefusedWithItsLine_UnlessLossy(string encoding, string damage)
    {
        byte[] text = [.. Encode(string.Concat(Enumerable.Repeat("詩\n", 50)), encoding), .. Convert.FromHexString(damage)];

        var error = Assert.Throws<InputException>(() => Count(text, encoding, WordDefinition.Unicode));

        Assert.Contains($"Line 51 of {Path.Combine(_folder, "text")}", error.Message, StringComparison.Ordinal);
        var lossy = Count(text, $"{encoding}-lossy", WordDefinition.Unicode);
        Assert.Equal([new("詩", 50), new("\uFFFD", 1)], lossy.Top);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("gb18030")]
    public void Text_WithAReplacementCharacter_IsValid(string encoding) =>
        Assert.Equal([new("\uFFFD", 1)], Count(Encode("\uFFFD", encoding), encoding, WordDefinition.Unicode).Top);

    private static void Check(JobResult result)
    {
        Assert.Equal(
            Counts.OrderBy(entry => entry.Key, StringComparer.Ordinal), result.Top.OrderBy(entry => entry.Key, StringComparer.Ordinal));
        Assert.Equal(6, result.Total);
    }

    private static byte[] Encode(string text, string encoding) => Packed.EncodingOf(encoding).GetBytes(text);

    private JobResult Count(byte[] content, string? encoding = null, WordDefinition words = WordDefinition.Ascii, long splitBytes = 7)
    {
        var file = Path.Combine(_folder, "text");
        File.WriteAllBytes(file, content);
        return LocalCount.Run(new WordCountOptions { Paths = [file], Encoding = encoding, Words = words }, splitBytes, 2);
    }
}
