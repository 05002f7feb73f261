using System.Globalization;
using Cluster.Data;
using Cluster.Graphs;
using Cluster.Learning;
using Cluster.Sql;

namespace Cluster.Benchmarks.Breadth;

/// <summary>Files, SQL, jobs, graphs, learning and streams. All read the same CSV files of visits.</summary>
internal sealed class DataFeatures(Interfaces via)
{
    private const string Model = "visits";

    private static readonly int[] Rows = [100, 100_000, 1_000_000], FewerRows = [100, 10_000, 100_000], Batch = [1, 1_000, 10_000];
    private static readonly string[] Cities = ["Zürich", "São Paulo", "Kraków", "Oslo", "Cape Town", "Québec", "Hà Nội"];
    private bool _hasModel;

    public BreadthWork[] All() =>
    [
        Upload(), Download(),
        Query("fetch rows", "SELECT * FROM visits_{0}"),
        Query("group a table: rows", "SELECT city, day, count(*), avg(price) FROM visits_{0} GROUP BY city, day"),
        CreateTable(), CountWords(), RankPages(), Train(), Predict(), PredictFile(), Push(),
    ];

    private static Visit VisitOf(Random random, int size)
    {
        var (city, price) = (random.Next(Cities.Length), Math.Round(random.NextDouble() * 200, 2));
        return new(random.Next(size), Cities[city], price, price + random.Next(80) > 100 + (10 * city) ? "stays" : "leaves");
    }

    private static Visit[] VisitsOf(int size)
    {
        var random = new Random(size);
        return [.. Enumerable.Range(0, size).Select(_ => VisitOf(random, size))];
    }

    private static string Stored(int size) => $"store://main/visits-{size}.csv";

    private static long LinesOf(string text) => text.AsSpan().Count('\n');

    private string Local(int size) => Path.Combine(via.Cli.Folder, $"visits-{size}.csv");

    private string NewFile() => Path.Combine(via.Cli.Folder, $"{Guid.NewGuid():N}.csv");

    private async Task WriteInputAsync(int size)
    {
        if (File.Exists(Local(size)))
            return;

        var lines = VisitsOf(size).Select((visit, id) => string.Create(
            CultureInfo.InvariantCulture,
            $"{id},{visit.Friend},{visit.City},{new DateOnly(2026, 1, 1).AddDays(id % 365):O},{visit.Price},{visit.Outcome}"));
        await File.WriteAllLinesAsync(Local(size), lines.Prepend("id,friend,city,day,price,outcome"));
        await via.Client.Files.PutAsync(Local(size), Stored(size));
        await via.Client.Sql.ExecuteAsync(SqlQuery.FromText($"CREATE TABLE visits_{size} AS FROM '{Stored(size)}'"));
    }

    private BreadthWork Upload() => new("upload a file: rows", Rows)
    {
        Prepare = WriteInputAsync,
        CSharp = size => UploadedAsync(via.Client.Files.PutAsync(Local(size), Stored(0))),
        Cli = size => UploadedAsync(via.Cli.RunAsync("files", "put", Local(size), Stored(0))),
        Http = size => UploadedAsync(
            via.SendAsync(HttpMethod.Put, $"file?path={Stored(0)}", new StreamContent(File.OpenRead(Local(size))))),
    };

    private async Task<long> UploadedAsync(Task upload)
    {
        await upload;
        return (await via.Client.Files.FindAsync(Stored(0)))!.Length;
    }

    private BreadthWork Download() => new("download a file: rows", Rows)
    {
        Prepare = WriteInputAsync,
        CSharp = size => BytesWrittenAsync(file => via.Client.Files.GetAsync(Stored(size), file)),
        Cli = size => BytesWrittenAsync(file => via.Cli.RunAsync("files", "get", Stored(size), file)),
        Http = size => BytesWrittenAsync(async file =>
        {
            await using var from = await via.Http.GetStreamAsync($"file?path={Stored(size)}");
            await using var to = File.Create(file);
            await from.CopyToAsync(to);
        }),
    };

    private async Task<long> BytesWrittenAsync(Func<string, Task> write)
    {
        var file = new FileInfo(NewFile());
        await write(file.FullName);
        var length = file.Length;
        file.Delete();
        return length;
    }

    private BreadthWork Query(string name, string format)
    {
        return new(name, Rows)
        {
            Prepare = WriteInputAsync,
            CSharp = async size => (await via.Client.Sql.QueryAsync(SqlQuery.FromText(Text(size)))).Rows.Count(row => row.Count > 0),
            Cli = async size => LinesOf(await via.Cli.RunAsync("sql", Text(size), "--csv")) - 1,
            Http = async size => LinesOf(await via.SendAsync(HttpMethod.Post, "sql", new { query = Text(size) })),
            Postgres = async size =>
            {
                await using var command = via.Postgres.CreateCommand(Text(size));
                await using var reader = await command.ExecuteReaderAsync();
                var (values, rows) = (new object[reader.FieldCount], 0L);
                for (; await reader.ReadAsync(); rows++)
                    reader.GetValues(values);

                return rows;
            },
        };

        string Text(int size) => string.Format(CultureInfo.InvariantCulture, format, size);
    }

    private BreadthWork CreateTable()
    {
        return new("copy a table: rows", Rows)
        {
            Prepare = WriteInputAsync,
            CSharp = size => CopyAsync(size, text => via.Client.Sql.ExecuteAsync(SqlQuery.FromText(text))),
            Cli = size => CopyAsync(size, text => via.Cli.RunAsync("sql", text)),
            Http = size => CopyAsync(size, text => via.SendAsync(HttpMethod.Post, "sql", new { query = text, write = true })),
            Postgres = size => CopyAsync(size, async text =>
            {
                await using var command = via.Postgres.CreateCommand(text);
                await command.ExecuteNonQueryAsync();
            }),
        };

        async Task<long> CopyAsync(int size, Func<string, Task> run)
        {
            var table = $"copy_{Guid.NewGuid():N}";
            await run($"CREATE TABLE {table} AS SELECT * FROM visits_{size}");
            return (await via.Client.Sql.QueryAsync<long>(SqlQuery.FromText($"SELECT count(*) FROM {table}")))[0];
        }
    }

    private BreadthWork CountWords() => new("count words: lines", Rows)
    {
        Prepare = WriteInputAsync,
        CSharp = async size =>
            (await (await via.Client.Data.StartAsync(new WordCountOptions { Paths = [Stored(size)] })).WaitAsync()).Total,
        Cli = async size => (await via.RunAsync("wordcount", Stored(size))).GetProperty("result").GetProperty("total").GetInt64(),
        Http = async size =>
        {
            var job = $"jobs/{(await via.PostAsync("jobs/wordcount", new { paths = new[] { Stored(size) } })).GetProperty("id")}";
            await via.SendAsync(HttpMethod.Get, $"{job}/watch");
            return (await via.GetAsync($"{job}/result")).GetProperty("total").GetInt64();
        },
    };

    private BreadthWork RankPages() => new("PageRank: edges", Rows)
    {
        Prepare = WriteInputAsync,
        CSharp = size => LinesWrittenAsync(async file =>
        {
            await using var graph = await via.Client.Graphs.ReadAsync(Stored(size), new() { From = "id", To = "friend" });
            await graph.PageRank().WriteCsvAsync(file);
        }),
        Cli = size => LinesWrittenAsync(
            file => via.Cli.RunAsync("graph", "pagerank", Stored(size), "--from", "id", "--to", "friend", "--out", file)),
    };

    private async Task<long> LinesWrittenAsync(Func<string, Task> write)
    {
        var file = NewFile();
        await write(file);
        var lines = (await File.ReadAllBytesAsync(file)).AsSpan().Count((byte)'\n');
        File.Delete(file);
        return lines;
    }

    private static string Features(int size) => $"SELECT friend, city, price, outcome FROM visits_{size}";

    /// <summary>The CLI also scores its model on a fifth of the rows, so the C# does that too.</summary>
    private async Task<TrainedModel> FitAsync(int size)
    {
        var (train, test) = (await via.Client.Learning.ReadQueryAsync(SqlQuery.FromText(Features(size)))).TrainTestSplit(testSize: 0.2);
        var model = await new Pipeline(new SimpleImputer(), new OneHotEncoder(), new RandomForestClassifier()).FitAsync(train, "outcome");
        await model.ScoreAsync(test);
        return model;
    }

    private BreadthWork Train() => new("train a forest: rows", FewerRows)
    {
        Prepare = WriteInputAsync,
        CSharp = async size =>
        {
            await FitAsync(size);
            return size;
        },
        Cli = async size =>
        {
            await via.Cli.RunAsync("learning", "fit", "--query", Features(size), "--target", "outcome", "--model", "forest");
            return size;
        },
    };

    private async Task PublishAsync()
    {
        if (_hasModel)
            return;

        await WriteInputAsync(FewerRows[1]);
        await via.Client.Models.PublishAsync(Model, await FitAsync(FewerRows[1]));
        _hasModel = true;
    }

    private BreadthWork Predict() => new("predict: rows", Batch)
    {
        Prepare = _ => PublishAsync(),
        CSharp = async size => (await via.Client.Models.PredictManyAsync(Model, RowsOf(size))).Count,
        Http = async size => (await via.PostAsync($"models/{Model}/predict", RowsOf(size))).GetArrayLength(),
    };

    private static object[] RowsOf(int size) =>
        [.. VisitsOf(size).Select(visit => new { friend = visit.Friend, city = visit.City, price = visit.Price })];

    private BreadthWork PredictFile() => new("predict a file: rows", FewerRows)
    {
        Prepare = async size =>
        {
            await WriteInputAsync(size);
            await PublishAsync();
        },
        CSharp = size => LinesWrittenAsync(
            async file => await via.Client.Models.PredictToFileAsync(Model, await via.Client.Learning.ReadAsync(Stored(size)), file)),
        Cli = size => LinesWrittenAsync(file => via.Cli.RunAsync("learning", "predict", Model, Stored(size), "--output", file)),
        Http = size => LinesWrittenAsync(
            file => via.PostAsync($"models/{Model}/predict-file", new { paths = new[] { Stored(size) }, output = file })),
    };

    private BreadthWork Push() => new("push events", Batch)
    {
        Prepare = size => via.Client.Sql.ExecuteAsync(SqlQuery.FromText(
            $"CREATE STREAM pushed_{size} AS SELECT city, sum(price) FROM follow_pushed(columns = {{city: 'VARCHAR', price: 'DOUBLE'}}) "
            + "GROUP BY city")),
        CSharp = async size =>
        {
            await via.Client.Streams.Get($"pushed_{size}").PushAsync(RowsOf(size));
            return size;
        },
        Http = async size =>
        {
            await via.SendAsync(HttpMethod.Post, $"streams/pushed_{size}/events", RowsOf(size));
            return size;
        },
    };

    private sealed record Visit(int Friend, string City, double Price, string Outcome);
}
