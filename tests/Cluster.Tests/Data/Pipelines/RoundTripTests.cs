using System.Text;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;
using CsCheck;

namespace Cluster.Tests.Data;

/// <summary>Random records round-trip through CSV and JSON Lines, wherever the chunk boundaries fall.</summary>
public sealed class RoundTripTests : IDisposable
{
    private const int Seeds = 60;
    private const int MaxLineBytes = 1 << 20;

    private static readonly Gen<string> Texts = Gen.OneOf(
        "a", " ", ",", ";", "|", "\t", "\"", "\n", "\r", "\r\n", "'", "=", "-", "NA", "null", "1.234", "name",
        "\\", "\u00A0", "\u00E9", "\U0001F600")
        .Array[0, 3].Select(parts => string.Concat(parts));

    private static readonly Gen<string?> NullableTexts = Gen.Select(Texts, Gen.Int[0, 2], (text, choice) => choice == 0 ? null : text);

    private static readonly Gen<DateTime> Times = Gen.Select(
        Gen.Long[TimeSpan.TicksPerDay, DateTime.MaxValue.Ticks - TimeSpan.TicksPerDay],
        Gen.OneOf(DateTimeKind.Utc, DateTimeKind.Unspecified),
        (ticks, kind) => new DateTime(ticks, kind));

    private readonly TemporaryFolder _folder = new();

    private enum Level
    {
        None,
        NA,
        High,
    }

    public void Dispose() => _folder.Dispose();

    [LongTheory]
    [InlineData(ItemFormats.Csv)]
    [InlineData(ItemFormats.Json)]
    public void Strings_ComeBack_WithNullEmptyAndPaddingApart(string format)
    {
        Check(format, NullableTexts.Select(name => new Lone(name)));
        Check(format, Gen.Select(Texts, NullableTexts, (name, note) => new Pair(name, note)));
        Check(format, Gen.Select(NullableTexts, Gen.Int.Nullable(0.5), (name, count) => new Sparse(name, count)));
    }

    [LongTheory]
    [InlineData(ItemFormats.Csv)]
    [InlineData(ItemFormats.Json)]
    public void Numbers_ComeBack(string format) => Check(format, Gen.Select(
        Gen.Long,
        Gen.ULong.Nullable(),
        Gen.OneOf(Gen.Double, Gen.Double.Special, Gen.Const(1.234)).Nullable(),
        Gen.OneOf(Gen.Float, Gen.Float.Special),
        Gen.OneOf(Gen.Decimal, Gen.Const(1.234m)),
        Gen.Bool.Nullable(),
        Gen.Enum<Level>().Nullable(),
        Gen.Char[" -?\",a\n"].Nullable(),
        (id, count, weight, ratio, price, ok, level, letter) => new Numbers(id, count, weight, ratio, price, ok, level, letter)));

    [LongTheory]
    [InlineData(ItemFormats.Csv)]
    [InlineData(ItemFormats.Json)]
    public void Dates_ComeBack(string format) => Check(format, Gen.Select(
        Times, Gen.Int[-840, 840], Gen.Long, Gen.Guid, (at, offset, span, id) => new Dates(
            at, new DateTimeOffset(at.Ticks, TimeSpan.FromMinutes(offset)),
            DateOnly.FromDateTime(at), TimeOnly.FromDateTime(at), new TimeSpan(span), id)),
        dates => (dates.At.Kind, dates.Zoned.Offset));

    [LongFact]
    public void Csv_ForSpreadsheets_EscapesStringsOnly()
    {
        Sparse[] rows = [new("=1+1", -2), new("+49 30", null), new("@home", 1), new("-2+3", 1), new("\tx", 1), new("a;=1", 1)];

        Assert.Equal(
            "Name,Count\n'=1+1,-2\n'+49 30,\n'@home,1\n'-2+3,1\n\"'\tx\",1\n\"a;=1\",1\n",
            Encoding.UTF8.GetString(Written(ItemFormats.EscapedCsv, rows)));
    }

    [LongFact]
    public void EmptyRows_WithWhichSpreadsheetsPadATable_AreNoRecords()
    {
        Assert.Equal([new("a", 1)], Read<Sparse>(ItemFormats.Csv, "name,count\r\na,1\r\n,\r\n\r\n"u8.ToArray(), 64));
        Assert.Equal([new("a", 1)], Read<Sparse>(ItemFormats.Csv, "name;count\na;1\n;\n"u8.ToArray(), 64));
        Assert.Equal([new("a", null)], Read<Pair>(ItemFormats.Csv, "name,note\na,\n,\n\n"u8.ToArray(), 64));
    }

    [Fact]
    public void Quotes_WithinValues_AreOrdinaryCharacters_WhereverTheyFall()
    {
        for (var padding = 0; padding < 70; padding++)
        {
            var name = new string('n', padding + 1);
            var text = $"name,note\n\"{name}\",\"a\"\"\nb\"\n{name},24\" screen\n5\" {name},7\" x\r\n\"Great\" he said,\"c\nd\"\n";

            Assert.Equal(
                [new(name, "a\"\nb"), new(name, "24\" screen"), new($"5\" {name}", "7\" x"), new("\"Great\" he said", "c\nd")],
                Read<Pair>(ItemFormats.Csv, Encoding.UTF8.GetBytes(text), 16 + padding));
        }
    }

    [Theory]
    [InlineData("GESAMT")]
    [InlineData("ИТОГО")]
    [InlineData("合计")]
    public void TotalsRow_IsLeftOut_WhereverItsLabelFalls(string label)
    {
        for (var length = 4070; length < 4085; length++)
        {
            var text = Encoding.UTF8.GetBytes($"name,count\n{new string('n', length)},1\nb,2\n{label},3\n");

            Assert.Equal([1, 2], Read<Sparse>(ItemFormats.Csv, text, 1 << 16).Select(row => row.Count ?? 0));
        }
    }

    private static byte[] Written<T>(string format, T[] records)
    {
        var text = new RowWriter();
        var items = ItemFormats.Of<T>(format);
        items.Begin(text);
        Array.ForEach(records, record => items.Write(text, record));
        return text.Written.ToArray();
    }

    private void Check<T>(string format, Gen<T> generator, Func<T, object>? details = null)
    {
        for (uint seed = 0; seed < Seeds; seed++)
        {
            var records = generator.Array[0, 30].Generate(new PCG(1, seed), null, out _);

            var read = Read<T>(format, Written(format, records), 64 + (int)seed);

            Assert.Equal(records, read);
            Assert.Equal(records.Select(record => details?.Invoke(record)), read.Select(record => details?.Invoke(record)));
        }
    }

    private List<T> Read<T>(string format, byte[] text, int chunkBytes)
    {
        var path = _folder.File("records");
        File.WriteAllBytes(path, text);
        var range = new FileRange(InputFile.Of(path) with { Format = TextFormat.Plain with { CanSplit = false } }, 0, text.Length);
        var records = new Collector<T>();
        RecordReader reader = format == ItemFormats.Csv
            ? new CsvReader<T>(records, new CsvOptions { Quoting = true }, MaxLineBytes)
            : new JsonReader<T>(records, MaxLineBytes);
        using var chunks = new LineReader(range, chunkBytes, MaxLineBytes);
        reader.Begin(range);
        while (chunks.TryRead(out var lines))
            reader.Read(lines);

        reader.End();
        (reader as IDisposable)?.Dispose();
        return records.Items;
    }

    private sealed record Lone(string? Name);

    private sealed record Pair(string Name, string? Note);

    private sealed record Sparse(string? Name, int? Count);

    private sealed record Numbers(long Id, ulong? Count, double? Weight, float Ratio, decimal Price, bool? Ok, Level? Level, char? Letter);

    private sealed record Dates(DateTime At, DateTimeOffset Zoned, DateOnly Day, TimeOnly Time, TimeSpan Span, Guid Id);

    private sealed class Collector<T> : Receiver<T>
    {
        public List<T> Items { get; } = [];

        public override void Take(T item) => Items.Add(item);

        public override void Complete()
        {
        }
    }
}
