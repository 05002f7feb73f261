using Cluster.Data;

namespace Cluster.Tests.Data;

/// <summary>Tests Parquet files written by other programs and by pipelines.</summary>
[Collection(nameof(DataCluster))]
public sealed class ParquetTests(DataCluster cluster) : IDisposable
{
    private static readonly string[] Cities = ["Bern", "Köln", "Łódź", ""];
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-parquet-").FullName;

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [LongTheory]
    [InlineData("pandas-snappy")]
    [InlineData("arrow-plain-gzip")]
    [InlineData("duckdb-snappy")]
    public async Task File_OfAnotherProgram_IsReadRightly(string name)
    {
        var read = await cluster.Data.ReadParquet<Row>(PathOf(name)).ToListAsync(Ended);

        Assert.Equal(Enumerable.Range(0, 300).Select(Expected), read);
    }

    /// <summary>Version 2 pages are rare. An unsupported encoding must fail instead of yielding wrong values.</summary>
    [LongTheory]
    [InlineData("arrow-pages2-zstd", "column 'Ok' holds booleans in the RLE encoding, which is not supported.")]
    [InlineData("duckdb-pages2-zstd", "cannot be read as Parquet")]
    public async Task File_WithPagesOfVersion2_IsReadRightly_OrRefused(string name, string refusal)
    {
        var read = await cluster.Data.ReadParquet<Plain>(PathOf(name)).ToListAsync(Ended);
        var error = await Assert.ThrowsAsync<JobFailedException>(() => cluster.Data.ReadParquet<Row>(PathOf(name)).ToListAsync(Ended));

        Assert.Equal(
            Enumerable.Range(0, 300).Select(Expected)
                .Select(row => new Plain(row.Id, row.Small, row.City, row.Note, row.Weight, row.Ratio, row.Count)),
            read);
        Assert.Contains(refusal, error.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task File_WithAnUnsupportedColumnType_IsRefusedByName()
    {
        var path = PathOf("arrow-half");

        var error = await Assert.ThrowsAsync<JobFailedException>(() => cluster.Data.ReadParquet<Plain>(path).ToListAsync(Ended));

        Assert.Contains($"The input file {path} cannot be read as Parquet", error.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Columns_AreFoundByName_AndConverted()
    {
        var read = await cluster.Data.ReadParquet<Other>(PathOf("duckdb-snappy")).Take(4).ToListAsync(Ended);

        Assert.Equal(new Other("note 1", 1, 1, -2.99, "Köln", new DateTime(1961, 2, 2)), read[1]);
        Assert.Equal("", read[3].Note);
    }

    [LongFact]
    public async Task Double_ReadAsADecimal_HasItsShortestDigits()
    {
        var path = Path.Combine(_folder, "out.parquet");
        await cluster.Data.ReadParquet<Row>(PathOf("pandas-snappy")).Take(1).Select(_ => new { Share = 0.1 })
            .WriteParquetAsync(path, Ended);

        Assert.Equal([new Exact(0.1m)], await cluster.Data.ReadParquet<Exact>(path).ToListAsync(Ended));
        Assert.Equal(0.1m, Cluster.Sql.CellValue.As(0.1, typeof(decimal)));
    }

    [LongFact]
    public async Task File_ThatIsWritten_IsReadAgain()
    {
        var path = Path.Combine(_folder, "out.parquet");
        var written = await cluster.Data.ReadParquet<Row>(PathOf("pandas-snappy")).WriteParquetAsync(path, Ended);
        Assert.Equal(300, written.Total);
        Assert.Equal(Enumerable.Range(0, 300).Select(Expected), await cluster.Data.ReadParquet<Row>(path).ToListAsync(Ended));

        // Types that the files of other programs above do not have.
        await cluster.Data.ReadParquet<Row>(PathOf("pandas-snappy"))
            .Select(row => new
            {
                Id = new Guid((int)row.Id, 0, 0, new byte[8]),
                Kind = row.Day.DayOfWeek,
                Third = row.Price / 3,
                Code = (byte)row.Small,
                Letter = 'x',
            })
            .WriteParquetAsync(path, Ended);
        var first = (await cluster.Data.ReadParquet<Mixed>(path).Take(1).ToListAsync(Ended))[0];
        Assert.Equal(new Mixed(Guid.Empty, DayOfWeek.Friday, -1m, 0, 'x'), first);
        Assert.Equal(
            0,
            (await cluster.Data.ReadParquet<Row>(PathOf("pandas-snappy")).Where(row => row.Id < 0).WriteParquetAsync(path, Ended)).Total);
        Assert.Empty(await cluster.Data.ReadParquet<Row>(path).ToListAsync(Ended));
    }

    [LongFact]
    public async Task Misfit_FailsTheJob_AndNamesTheColumn()
    {
        var path = PathOf("duckdb-snappy");
        await FailsAsync<WrongType>("column 'City' holds text, which cannot be read as int.");
        await FailsAsync<NotNull>("in row 4, column 'Count': the value is missing. Make the property long? if it may be.");
        await FailsAsync<TooSmall>("in row 257, column 'Id': '256' is not a valid byte.");
        await FailsAsync<NoColumn>("it has no column for Colour. Its columns are: Id, Small, City,");
        await FailsAsync<Fraction>("column 'Price' holds decimals with 2 places, which cannot be read as int.");

        path = Path.Combine(_folder, "a.parquet");
        await File.WriteAllTextAsync(path, "id,city\n1,Bern\n", Ended);
        await FailsAsync<NoColumn>("is not a Parquet file. Read text with ReadText, ReadCsv or ReadJson.");
        var damaged = await File.ReadAllBytesAsync(PathOf("duckdb-snappy"), Ended);
        await File.WriteAllBytesAsync(path, damaged[..^100], Ended);
        await FailsAsync<NoColumn>("cannot be read as Parquet");

        async Task FailsAsync<T>(string message)
        {
            var error = await Assert.ThrowsAsync<JobFailedException>(() => cluster.Data.ReadParquet<T>(path).CountAsync(Ended));
            Assert.Contains(message, error.Message, StringComparison.Ordinal);
            Assert.Contains(path, error.Message, StringComparison.Ordinal);
        }
    }

    [LongFact]
    public async Task FolderOfParts_IsRead_WithoutItsNotes()
    {
        File.Copy(PathOf("duckdb-snappy"), Path.Combine(_folder, "part-0.parquet"));
        File.Copy(PathOf("pandas-snappy"), Path.Combine(_folder, "part-1.parquet"));
        await File.WriteAllTextAsync(Path.Combine(_folder, "_SUCCESS"), "", Ended);

        Assert.Equal(600, await cluster.Data.ReadParquet<Row>(_folder).CountAsync(Ended));
    }

    private static string PathOf(string name) => Path.Combine(Repository.Root, "tests", "data", "pipelines", $"{name}.parquet");

    private static Row Expected(int i) => new(
        i,
        (short)i,
        Cities[i % 4],
        i % 7 == 3 ? null : $"note {i % 10}",
        (i / 100m) - 3,
        (i / 8.0) - 20,
        i % 7 == 3 ? null : i / 4f,
        i % 7 == 3 ? null : i,
        new DateOnly(1960 + (i % 100), 1 + (i % 12), 1 + (i % 28)),
        new DateTime(2024, 1, 1).AddMicroseconds(i * 1_000_001L),
        new DateTimeOffset(2024, 1, 1, 0, 0, 0, TimeSpan.Zero).AddSeconds(i),
        i % 7 == 3 ? null : i % 2 == 0,
        new TimeOnly(i % 24, i % 60, i % 59).Add(TimeSpan.FromMicroseconds(i)));

    private sealed record Row(
        long Id, short Small, string City, string? Note, decimal Price, double Weight, float? Ratio, long? Count, DateOnly Day, DateTime At,
        DateTimeOffset Zoned, bool? Ok, TimeOnly Time);

    private sealed record Plain(long Id, short Small, string City, string? Note, double Weight, float? Ratio, long? Count);

    private sealed record Other(string Note, int ID, double SMALL, double Price, string? City, DateTime Day);

    private sealed record Mixed(Guid Id, DayOfWeek Kind, decimal Third, int Code, char Letter);

    private sealed record Exact(decimal Share);

    private sealed record WrongType(int City);

    private sealed record NotNull(long Count);

    private sealed record TooSmall(byte Id);

    private sealed record NoColumn(string Colour);

    private sealed record Fraction(int Price);
}
