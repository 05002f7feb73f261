using System.Text;
using System.Text.Unicode;
using Cluster.Formats;
using CsCheck;

namespace Cluster.Tests.Formats;

public sealed class TextTests
{
    /// <summary>The programs gzip and zstd compressed each of two lines, and cat joined the results.</summary>
    [Theory]
    [InlineData("a.gz", "1F8B0800000000000003CBCF4B55C847602E00DE16EF3010000000", "1F8B08000000000000032B29CFE702007408179604000000")]
    [InlineData("a.zst", "28B52FFD04585D0000286F6E65200A01001B8E086B2FC2E0", "28B52FFD045821000074776F0A0F2D04F9")]
    public void CompressedFile_CutAtAnyByte_IsRefused_ExceptBetweenMembers(string name, string first, string second)
    {
        var file = Convert.FromHexString(first + second);

        foreach (var step in new[] { 1, 2, 3, 1000 })
        {
            Assert.Equal("one one one one\ntwo\n", Read(file, name, step));
            Assert.Equal("one one one one\n", Read(file[..(first.Length / 2)], name, step));
            foreach (var length in Enumerable.Range(1, file.Length - 1).Where(length => length != first.Length / 2))
                Assert.Contains($"{name} is damaged", Assert.Throws<TableException>(() => Read(file[..length], name, step)).Message);
        }
    }

    [Fact]
    public void Gzip_WhoseLaterMemberHasNoSignature_IsRefused()
    {
        var member = Packed.Gzip("one\n"u8.ToArray());

        foreach (var step in new[] { 1, 1000 })
            Assert.Throws<TableException>(() => Read([.. member, 0x55, .. member[1..]], "a.gz", step));
    }

    [Fact]
    public void Bytes_InReadsOfAnyLength_AreRefusedAtTheFirstInvalidLine()
    {
        var piece = Gen.Frequency(
            (20, Gen.OneOf("61", "0A", "C3A9", "E8A9A9", "F09F9880", "EFBFBF")),
            (1, Gen.OneOf("00", "C3", "F09F98", "A9", "FF")));
        Gen.Select(piece.Array[0, 20], Gen.Int[1, 9]).Sample((pieces, step) =>
        {
            var file = Convert.FromHexString("61" + string.Concat(pieces));
            var lines = Encoding.Latin1.GetString(file).Split('\n');
            var bad = Array.FindIndex(lines, line => line.Contains('\0') || !Utf8.IsValid(Encoding.Latin1.GetBytes(line)));

            Assert.Equal(Encoding.UTF8.GetString(file), Read(file, "a", step, bad < 0 ? null : "utf-8-lossy"));
            if (bad >= 0)
                Assert.StartsWith($"Line {bad + 1} of a ", Assert.Throws<TableException>(() => Read(file, "a", step)).Message);
        },
        iter: 2000);
    }

    [Fact]
    public void Lines_ThatEndInReturns_AreCounted() =>
        Assert.StartsWith("Line 3 ", Assert.Throws<TableException>(() => Read([.. "a\rb\r"u8, 0x9A], "a", 3)).Message);

    private static string Read(byte[] file, string name, int step, string? encoding = null)
    {
        var format = TextFormat.Of(encoding).Detect(file, () => new Trickle(file, step), name, null);
        using var text = format.Validate(format.Open(new Trickle(file, step), name), name);
        using var all = new MemoryStream();
        text.CopyTo(all);
        return Encoding.UTF8.GetString(all.ToArray());
    }

    private sealed class Trickle(byte[] bytes, int step) : ReadStream
    {
        private readonly MemoryStream _bytes = new(bytes);

        public override int Read(Span<byte> buffer) => _bytes.Read(buffer[..Math.Min(step, buffer.Length)]);
    }
}
