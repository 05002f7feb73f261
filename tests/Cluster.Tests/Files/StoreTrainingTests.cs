using System.Text;
using Cluster.Cli;
using Cluster.Cli.Connection;
using Cluster.Learning;
using Cluster.Sql;
using Cluster.Tests.Cli;

namespace Cluster.Tests.Files;

[Collection(nameof(StoreSilos))]
public sealed class StoreTrainingTests(StoreSilos silos)
{
    private static readonly string Points =
        "x,z,y\n" + string.Concat(Enumerable.Range(0, 10_000).Select(i => $"{i},{i % 13},{(3 * i) + (i % 7)}\n"));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterLearning Learning => silos.Client.Learning;

    [LongFact]
    public async Task Training_OverAStore_HasTheBitsOfLocalFiles_AndFetchesEachFileOnce()
    {
        await silos.Client.Data.ReadCsv<Point>(silos.Folder.Write("points/year=2024/a.csv", Points))
            .WriteParquetAsync("store://main/points/year=2025/b.parquet", Token);
        var before = silos.CachedBytes;

        var stored = await FitAsync(Learning.ReadAsync("store://main/points", null, Token));
        var fetched = silos.CachedBytes;
        await FitAsync(Learning.ReadAsync("store://main/points", null, Token));

        Assert.Equal((await FitAsync(Learning.ReadAsync(silos.Folder.File("points"), null, Token))).Bytes, stored.Bytes);
        Assert.Equal(["x", "z", "year"], stored.Report.Features);
        Assert.True(fetched > before);
        Assert.InRange(silos.CachedBytes - before, 0, 2 * (await silos.Store.ListAsync("points/", Token)).Sum(file => file.Length));
    }

    [LongFact]
    public async Task Training_WhoseFileWasReplaced_FailsByName()
    {
        silos.Folder.Write("changing.csv", Points);
        var table = await Learning.ReadAsync("store://main/changing.csv", null, Token);
        await silos.Store.PutAsync("changing.csv", Encoding.UTF8.GetBytes(Points.Replace('1', '2')), Token);

        var failure = await Assert.ThrowsAsync<LearningFailedException>(() => FitAsync(Task.FromResult(table)));

        Assert.Contains("store://main/changing.csv changed", failure.Message);
    }

    [LongFact]
    public async Task Model_SavedInAStore_IsLoadedAndPublishedFromThere()
    {
        const string Saved = "store://main/models/line.onnx";
        var model = await FitAsync(Learning.ReadAsync(silos.Folder.Write("line.csv", Points), null, Token));

        await model.SaveOnnxAsync(Saved, Token);

        Assert.Equal(model.Bytes, File.ReadAllBytes(silos.Folder.File("models/line.onnx")));
        Assert.Equal(model.Bytes, (await Learning.LoadOnnxAsync(Saved, Token)).Bytes);
        Assert.Equal(1, (await silos.Client.Models.PublishAsync("line", Saved, null, Token)).Version);
    }

    [LongFact]
    public async Task Training_OverATableOrQuery_DoesNotDependOnHowTheRowsAreStored()
    {
        var file = silos.Folder.Write("sorted.csv", Points);
        var expected = await FitAsync(Learning.ReadAsync(file, null, Token));
        await silos.Client.Sql.ExecuteAsync(SqlQuery.FromText($"CREATE TABLE points PARTITIONED BY (z) AS FROM '{file}'"), Token);
        var table = await Learning.ReadTableAsync("points", null, Token);
        await silos.Client.Sql.ExecuteAsync(SqlQuery.FromText("INSERT INTO points SELECT -1, 0, 5000"), Token);

        Assert.Equal(expected.Bytes, (await FitAsync(Task.FromResult(table))).Bytes);
        Assert.Equal(expected.Bytes, (await FitAsync(Learning.ReadQueryAsync($"FROM points WHERE x >= {0}", null, Token))).Bytes);
        var reversed = await Learning.ReadQueryAsync($"FROM points WHERE x >= {0} ORDER BY x DESC", null, Token);
        Assert.Equal((await expected.PredictValuesAsync(table, Token)).Reverse(), await expected.PredictValuesAsync(reversed, Token));
    }

    [LongFact]
    public async Task Query_WithTheTypesOfSql_GivesTheirValues()
    {
        var line = await FitAsync(Learning.ReadQueryAsync($"SELECT range AS x, range AS y FROM range({100})", null, Token));
        var days = await FitAsync(
            Learning.ReadQueryAsync($"SELECT DATE '1970-01-01' + range::INT AS x, range AS y FROM range({100})", null, Token));
        string[] values =
        [
            "3::TINYINT", "3::UBIGINT", "3::HUGEINT", "3::DECIMAL(9, 2)", "3::DECIMAL(30, 4)", "3::FLOAT", "DATE '1970-01-04'",
            "TIMESTAMP '1970-01-04'", "TIMESTAMPTZ '1970-01-04 02:00:00+02'",
        ];
        foreach (var value in values)
        {
            var row = await Learning.ReadQueryAsync(SqlQuery.FromText($"SELECT {value} AS x"), null, Token);
            var model = value.StartsWith('3') ? line : days;
            Assert.Equal((value, 3.0), (value, Math.Round(Assert.Single(await model.PredictValuesAsync(row, Token)), 6)));
        }
    }

    [LongFact]
    public async Task Query_WithoutRowsOrATable_IsRefused()
    {
        var empty = await Assert.ThrowsAsync<LearningFailedException>(() => Learning.ReadQueryAsync($"FROM range({0})", null, Token));
        var missing = await Assert.ThrowsAsync<SqlFailedException>(() => Learning.ReadTableAsync("no\" such", null, Token));

        Assert.Contains("no rows in the query", empty.Message);
        Assert.Contains("no\" such", missing.Message);
    }

    [LongFact]
    public async Task Cli_WithStorePathsATableOrAQuery_PassesThemToTheSilos()
    {
        await using var appHost = await FakeAppHost.StartAsync();
        silos.Folder.Write("cli/in.csv", Points);
        await silos.Client.Sql.ExecuteAsync(SqlQuery.FromText("CREATE VIEW cli AS FROM 'store://main/cli/in.csv'"), Token);
        string[] fit = ["learning", "fit", "--target", "y", "--model", "linear", "--random-state", "1"];

        await RunAsync(ExitCode.Ok, "wordcount", "store://main/cli/*.csv", "--out", "store://main/cli/words.tsv");
        await RunAsync(ExitCode.Ok, [.. fit, "store://main/cli/in.csv", "--save", "store://main/cli/file.onnx"]);
        await RunAsync(ExitCode.Ok, [.. fit, "--table", "cli", "--save", "store://main/cli/table.onnx"]);
        await RunAsync(ExitCode.Ok, [.. fit, "--query", "FROM cli", "--save", "store://main/cli/query.onnx"]);
        await RunAsync(ExitCode.Usage, fit);
        await RunAsync(ExitCode.Usage, [.. fit, "--table", "cli", "store://main/cli/in.csv"]);
        await RunAsync(ExitCode.Usage, [.. fit, "--table", "cli", "--no-header"]);

        Assert.NotEmpty(Read("words.tsv"));
        Assert.Equal(Read("file.onnx"), Read("table.onnx"));
        Assert.Equal(Read("file.onnx"), Read("query.onnx"));

        byte[] Read(string name) => File.ReadAllBytes(silos.Folder.File($"cli/{name}"));

        async Task RunAsync(int expected, params string[] args)
        {
            var run = await CliRun.RunAsync(
                appHost.Folder, args, (_, _, _) => Task.FromResult(new ClusterConnection(silos.Client)), cancellationToken: Token);
            Assert.True(run.ExitCode == expected, $"{run}");
        }
    }

    /// <summary>The split makes the model depend on the order of the rows.</summary>
    private static async Task<TrainedModel> FitAsync(Task<LearningTable> table) =>
        await new LinearRegression().FitAsync((await table).TrainTestSplit(randomState: 1).Train, "y", null, Token);

    private sealed record Point(int X, int Z, int Y);
}
