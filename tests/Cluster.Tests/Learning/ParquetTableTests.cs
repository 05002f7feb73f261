using Cluster.Learning;
using Parquet;
using Parquet.Serialization;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class ParquetTableTests(SharedLearningCluster shared) : IDisposable
{
    private static readonly House[] Houses =
        [
            .. Enumerable.Range(0, 250).Select(i =>
                new House(i % 7 == 3 ? null : $"town {i % 4}", i % 3 == 0, i == 130 ? null : 1 + (i % 5), 40.5 + i, 1000.25m * (i % 41))),
        ];

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Model_OfParquetFiles_HasTheBitsOfThatOfTheCsvFile()
    {
        await File.WriteAllLinesAsync(
            _folder.File("houses.csv"),
            [
                "Town,Garden,Rooms,Area,Price",
                .. Houses.Select(house => $"{house.Town},{(house.Garden ? "true" : "false")},{house.Rooms},{house.Area},{house.Price}"),
            ],
            Token);
        Directory.CreateDirectory(_folder.File("spark"));
        await WriteAsync("spark/part-0", Houses[..120]);
        await WriteAsync("spark/part-1", Houses[120..]);
        await File.WriteAllTextAsync(_folder.File("spark/_SUCCESS"), "", Token);
        var options = new TableOptions { Categories = ["Rooms"], MissingValues = ["41.5", "town 3"] };
        var (text, parquet) = (await ReadAsync(_folder.File("houses.csv"), options), await ReadAsync(_folder.File("spark"), options));

        var pipeline = new Pipeline(new SimpleImputer(), new OneHotEncoder(), new Ridge());
        Assert.Equal(text.Schema.ToString(), parquet.Schema.ToString());
        Assert.Equal(
            (await pipeline.FitAsync(text.TrainTestSplit(0.2, 1).Train, "Price", null, Token)).Bytes,
            (await pipeline.FitAsync(parquet.TrainTestSplit(0.2, 1).Train, "Price", null, Token)).Bytes);
    }

    [Theory]
    [InlineData("pandas-snappy")]
    [InlineData("duckdb-snappy")]
    [InlineData("arrow-plain-gzip")]
    public async Task Files_OfOtherPrograms_AreRead(string name)
    {
        var table = await ReadAsync(Path.Combine(Repository.Root, "tests", "data", "pipelines", name + ".parquet"));

        Assert.Equal(300, table.Rows);
        Assert.Contains(table.Schema.Columns, column => column is { Kind: ColumnKind.Number, Distinct: 300 });
        Assert.Contains(table.Schema.Columns, column => column.Categories is ["false", "true"]);
    }

    [Fact]
    public async Task Errors_NameFileRowAndColumn()
    {
        var file = await WriteAsync("houses.parquet", Houses);
        var table = await ReadAsync(file);
        var model = await new Pipeline(new SimpleImputer(), new OneHotEncoder(), new Ridge()).FitAsync(table, "Price", null, Token);
        var others = await WriteAsync("others.parquet", [Houses[0], Houses[1] with { Town = "Oslo", Area = double.PositiveInfinity }]);
        var odd = await ReadAsync(others);

        Assert.Contains(
            $"Column 'Rooms' has no value in row 131 of {file}",
            await FailureAsync(new Ridge().FitAsync(table.Drop("Town", "Garden"), "Price", null, Token)));
        Assert.Contains(
            $"Column 'Town' has 'Oslo' in row 2 of {others}, which did not occur", await FailureAsync(model.PredictAsync(odd, Token)));
        Assert.Contains(
            "Column 'Area' has an infinite value in row 2",
            await FailureAsync(new Ridge().FitAsync(odd.Drop("Town", "Garden"), "Price", null, Token)));

        await File.WriteAllBytesAsync(file, (await File.ReadAllBytesAsync(file, Token))[..500], Token);
        Assert.Contains($"{file} cannot be read as Parquet", await FailureAsync(ReadAsync(file)));

        static async Task<string> FailureAsync(Task work) => (await Assert.ThrowsAsync<LearningFailedException>(() => work)).Message;
    }

    private Task<LearningTable> ReadAsync(string path, TableOptions? options = null) =>
        shared.Cluster.Client.Learning.ReadAsync(path, options, Token);

    private async Task<string> WriteAsync(string name, House[] houses)
    {
        await ParquetSerializer.SerializeAsync(
            houses, _folder.File(name), new ParquetOptions { RowGroupSize = 50 }, cancellationToken: Token);
        return _folder.File(name);
    }

    private sealed record House(string? Town, bool Garden, int? Rooms, double Area, decimal Price);
}
