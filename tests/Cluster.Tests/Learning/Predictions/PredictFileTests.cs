using System.Globalization;
using System.IO.Compression;
using System.Text;
using Cluster.Cli;
using Cluster.Cli.Connection;
using Cluster.Learning;
using Cluster.Tests.Cli;
using Cluster.Tests.Locks;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Hosting;
using Orleans.Storage;
using Parquet.Serialization;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class PredictFileTests(SharedLearningCluster shared) : IDisposable
{
    private const string Header = "id,prediction,probability_no,probability_yes";

    private static readonly PredictionOptions Ids = new() { Keep = ["id"] };

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterClient Cluster { get; set; } = shared.Cluster.Client;

    private string Output => _folder.File("out.csv");

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task Command_CopiesColumnsAsWritten_AndReportsUnknownCategories()
    {
        await Cluster.Models.PublishAsync("copying", await TrainAsync(), Token);
        var input = _folder.Write(
            "in.csv",
            "\uFEFFid;X;city;note;day\r\n007;0,0;A;NA;01/02/2024\r\n9007199254740993;1,0;Z;\" a\n\"\"é\"\"\";03/04/2024\r\n1e3;1;Z;;\r\n");
        await using var host = await FakeAppHost.StartAsync();

        var run = await RunAsync(input, "--output", Output, "--drop", "city");

        Assert.Contains("In 2 of 3 rows, column 'city' has a category that did not occur in training, such as 'Z'", run.Error);
        Assert.Equal($"Wrote 3 rows to {Output} with version 1 of copying.", run.Output.Trim());
        Assert.Equal(
            "id,X,note,day,prediction,probability_no,probability_yes\n007,\"0,0\",NA,01/02/2024,no,1,0\n"
                + "9007199254740993,\"1,0\",\" a\n\"\"é\"\"\",03/04/2024,yes,0,1\n1e3,1,,,yes,0,1\n",
            await File.ReadAllTextAsync(Output, Token));
        var json = await RunAsync(input, "--output", Output, "--keep", "ID", "--spreadsheet", "--json");
        Assert.Contains("'007,no,1,0", await File.ReadAllLinesAsync(Output, Token));
        Assert.Equal(Header, string.Join(',', json.Document.GetProperty("columns").EnumerateArray()));
        Assert.Contains("together with --output", (await RunAsync(input)).Error);
        Assert.Contains("--drop needs --output", (await RunAsync("x=1", "--drop", "city")).Error);

        Task<CliRun> RunAsync(params string[] args) => CliRun.RunAsync(
            host.Folder,
            ["learning", "predict", "copying", .. args],
            (_, _, _) => Task.FromResult(new ClusterConnection(Cluster)),
            cancellationToken: Token);
    }

    [LongTheory]
    [InlineData("in.csv")]
    [InlineData("in.csv.gz")]
    [InlineData("in.jsonl")]
    public async Task Rows_OfManySlices_KeepTheirOrder_AlsoInASplit(string name)
    {
        var (model, table) = (await TrainAsync(), await ReadAsync(name, 9000));

        await model.PredictToFileAsync(table, Output, Ids, null, Token);
        Assert.Equal(Expected(9000), await File.ReadAllLinesAsync(Output, Token));

        await model.PredictToFileAsync(table.TrainTestSplit(4001, shuffle: false).Test, Output, Ids, null, Token);
        Assert.Equal(Expected(9000)[^4001..].Prepend(Header), await File.ReadAllLinesAsync(Output, Token));
    }

    [LongFact]
    public async Task Files_WithOtherColumnOrdersAndPartitions_GiveOneTable()
    {
        _folder.Write("all/city=A/1.csv", "id,x\n01,1\n");
        _folder.Write("all/city=B/1.csv", "x,id\n0,02\n");
        var table = await Cluster.Learning.ReadAsync(_folder.File("all"), null, Token);

        await (await TrainAsync()).PredictToFileAsync(table, Output, new() { Keep = ["city", "id"] }, null, Token);

        Assert.Equal([$"city,{Header}", "A,01,yes,0,1", "B,02,no,1,0"], await File.ReadAllLinesAsync(Output, Token));
    }

    [LongTheory]
    [InlineData("in.csv.gz", "\n\nlast,,A", "out.csv", "Column 'x' has no value in line 5004 of")]
    [InlineData("in.csv", "last,one,A", "out.csv", "'one'")]
    [InlineData("in.csv", "", "./in.csv", "is among the inputs")]
    [InlineData("in.csv", "", "out.xlsx", "must end in .csv, .tsv or .parquet")]
    [InlineData("in.csv", "", "none/out.csv", "does not exist. Create it first")]
    public async Task Failure_SaysWhy_AndLeavesTheOldFile(string name, string last, string output, string message)
    {
        var (model, table) = (await TrainAsync(), await ReadAsync(name, 5000, last));
        _folder.Write("out.csv", "old");

        var failure = await Assert.ThrowsAsync<LearningFailedException>(
            () => model.PredictToFileAsync(table, _folder.File(output), null, null, Token));

        Assert.Contains(message, failure.Message);
        Assert.Equal(("old", 3), (await File.ReadAllTextAsync(Output, Token), Directory.GetFiles(_folder.Path).Length));
    }

    [LongFact]
    public async Task Column_NamedLikeAnAddedOne_IsRefused()
    {
        var model = await TrainAsync();
        var table = await Cluster.Learning.ReadAsync(_folder.Write("in.csv", "x,city,Prediction\n1,A,no\n"), null, Token);

        var failure = await Assert.ThrowsAsync<LearningFailedException>(() => model.PredictToFileAsync(table, Output, null, null, Token));

        Assert.Contains("has a column 'Prediction'", failure.Message);
    }

    [LongFact]
    public async Task Formulas_AreCountedOrEscaped_AndNumbersStay()
    {
        var model = await TrainAsync("=yes");
        var table = await Cluster.Learning.ReadAsync(_folder.Write("in.csv", "@id,x,city\n-1+A1,-1e-3,A\na;=1,1,A\n"), null, Token);

        var plain = await model.PredictToFileAsync(table, Output, null, null, Token);
        var escaped = await model.PredictToFileAsync(table, Output, new() { EscapeFormulas = true }, null, Token);

        Assert.Contains("may run 3 of the output's cells", Assert.Single(plain.Warnings));
        Assert.Empty(escaped.Warnings);
        Assert.Equal(
            ["'@id,x,city,prediction,probability_=yes,probability_no", "'-1+A1,-1e-3,A,no,0,1", "\"a;=1\",1,A,'=yes,1,0"],
            await File.ReadAllLinesAsync(Output, Token));
    }

    [LongFact]
    public async Task MarkersOfTheTraining_AndTextsWithoutKnownTerms_AreReported()
    {
        var options = new TableOptions { MissingValues = ["-999"], Texts = ["note"] };
        var train = await Cluster.Learning.ReadAsync(_folder.Write("train.csv", "x,note,y\n1,good day,a\n-999,bad,b\n"), options, Token);
        var pipeline = new Pipeline(new SimpleImputer(), new TfidfVectorizer(), new DecisionTreeClassifier());
        await Cluster.Models.PublishAsync("marked", await pipeline.FitAsync(train, "y", null, Token), Token);
        var input = _folder.Write("in.csv", "x,note\n-999,good\n1,guten Tag\n1,\n");

        Assert.Collection(
            await WarningsAsync(null),
            text => Assert.StartsWith("In 2 of 3 rows, column 'note' has no term", text),
            text => Assert.StartsWith("In 1 of 3 rows, column 'x' has a number that marked missing values in training", text));
        Assert.Single(await WarningsAsync(options));
        var single = await Cluster.Models.PredictAsync("marked", new { x = -999, note = "good" }, Token);
        Assert.StartsWith("Column 'x' has -999", Assert.Single(single.Warnings));

        async Task<IReadOnlyList<string>> WarningsAsync(TableOptions? given) => (await Cluster.Models.PredictToFileAsync(
            "marked", await Cluster.Learning.ReadAsync(input, given, Token), Output, null, null, Token)).Warnings;
    }

    [LongFact]
    public async Task KnownCategory_ThatLooksLikeAGapAmongNumbers_IsRefusedUntilDeclared()
    {
        var train = await Cluster.Learning.ReadAsync(_folder.Write("train.csv", "garage,y\n1,1\n1,1\n3+,3\nnone,9\n"), null, Token);
        var model = await new Pipeline(new SimpleImputer(), new OneHotEncoder { IgnoreUnknown = true }, new DecisionTreeRegressor())
            .FitAsync(train, "y", null, Token);

        var error = await Assert.ThrowsAsync<LearningFailedException>(() => PredictAsync("1\nnone", null));
        var amongMany = await PredictAsync($"none\n{string.Join('\n', Enumerable.Range(0, 1500))}", new() { Categories = ["garage"] });

        Assert.Matches("knows 'none' in column 'garage'.*--category", error.Message);
        Assert.Equal(9, amongMany[0]);
        Assert.Equal([1, 9], await PredictAsync("1\nnone", new() { Categories = ["garage"] }));
        Assert.Equal([1, 1], await PredictAsync("1\nnone", new() { MissingValues = ["none"] }));
        Assert.Equal([1, 1], await PredictAsync("1\nNA", null));

        async Task<IReadOnlyList<double>> PredictAsync(string rows, TableOptions? options) => await model.PredictValuesAsync(
            await Cluster.Learning.ReadAsync(_folder.Write("in.csv", $"garage\n{rows}\n"), options, Token), Token);
    }

    [LongFact]
    public async Task KnownCategory_ThatIsAGapInATextFile_IsRefused()
    {
        var (train, rows) = (_folder.File("train.parquet"), new[] { new { region = "EU", y = 1.5 }, new { region = "NA", y = 9.5 } });
        await ParquetSerializer.SerializeAsync(rows, train, cancellationToken: Token);
        var model = await new Pipeline(new SimpleImputer(), new OneHotEncoder(), new DecisionTreeRegressor())
            .FitAsync(await Cluster.Learning.ReadAsync(train, null, Token), "y", null, Token);
        var table = await Cluster.Learning.ReadAsync(_folder.Write("in.csv", "id,region\n1,EU\n2,NA\n"), null, Token);

        var error = await Assert.ThrowsAsync<LearningFailedException>(() => model.PredictToFileAsync(table, Output, null, null, Token));

        Assert.Matches("knows 'NA' in column 'region'.*--not-missing", error.Message);
    }

    [LongFact]
    public async Task Score_WarnsLikeAFile_OfTheSelectedRowsOnly()
    {
        var train = await Cluster.Learning.ReadAsync(
            _folder.Write("train.csv", "x,z,city,note,y\n1,1,A,good day,a\n-999,2,B,bad,b\n"),
            new() { MissingValues = ["-999"], Texts = ["note"] },
            Token);
        PipelineStep[] steps = [new SimpleImputer(), new OneHotEncoder { IgnoreUnknown = true }, new TfidfVectorizer()];
        var model = await new Pipeline([.. steps, new DecisionTreeClassifier()]).FitAsync(train, "y", null, Token);
        var clusters = await new Pipeline([.. steps, new KMeans { NClusters = 2 }]).FitAsync(train.Drop("y"), cancellationToken: Token);
        _folder.Write("in1.csv", "x,z,city,note,y\n-999,,C,Tag,\n-999,,E,good,a\n");
        _folder.Write("in2.csv", "x,z,city,note,y\n1,,D,Tag,b\n-999,,C,Tag,\n1,,A,bad,b\n");
        var table = (await Cluster.Learning.ReadAsync(_folder.File("in*.csv"), null, Token)).DropMissing("y");

        var score = await clusters.ScoreAsync(table, Token);

        Assert.Collection(
            score.Warnings,
            text => Assert.StartsWith("The model uses column 'z'", text),
            text => Assert.StartsWith("In 2 of 3 rows, column 'city' has a category that did not occur in training, such as 'E'", text),
            text => Assert.StartsWith("In 1 of 3 rows, column 'note' has no term", text),
            text => Assert.StartsWith("In 1 of 3 rows, column 'x' has a number that marked missing values", text));
        Assert.Equal(score.Warnings, (await model.PredictToFileAsync(table, Output, null, null, Token)).Warnings);
        Assert.Equal(score.Warnings, (await model.ScoreAsync(table, Token)).Warnings.Take(4));
        Assert.Empty((await model.ScoreAsync(train, Token)).Warnings);
    }

    [LongTheory]
    [InlineData("2024-01-01", 45292, "Column 'day' held dates in training")]
    [InlineData("2024-01-01", "1704067200000", "Column 'day' held dates in training")]
    [InlineData("45292", "2024-01-01", "Column 'day' held numbers in training")]
    public async Task Dates_InOnlyOneOfTheTables_AreRefused(string trained, object given, string error)
    {
        var train = await Cluster.Learning.ReadAsync(_folder.Write("train.csv", $"day,y\n{trained},1\n{trained},2\n"), null, Token);
        var model = await new Pipeline(new SimpleImputer(), new Ridge()).FitAsync(train, "y", null, Token);
        var (name, input) = ($"dated-{given}", _folder.Write("in.csv", $"y,Day\n1,{given}\n"));
        await Cluster.Models.PublishAsync(name, model, Token);
        var table = await Cluster.Learning.ReadAsync(input, null, Token);

        await RefusedAsync(model.PredictToFileAsync(table, Output, null, null, Token));
        await RefusedAsync(model.ScoreAsync(table, Token));
        await RefusedAsync(model.PredictAsync(table, Token));
        await RefusedAsync(model.PredictAsync(await Cluster.Learning.ReadAsync(input, new() { Categories = ["Day"] }, Token), Token));
        await RefusedAsync(Cluster.Models.PredictAsync(name, new { Day = given }, Token));
        Assert.Empty((await model.PredictToFileAsync(train, Output, null, null, Token)).Warnings);
        foreach (var day in new[] { trained, "NA", null })
            Assert.Equal(1.5, (await Cluster.Models.PredictAsync(name, new { day }, Token)).Number);

        async Task RefusedAsync(Task call) =>
            Assert.Contains(error, (await Assert.ThrowsAsync<LearningFailedException>(() => call)).Message);
    }

    [LongFact]
    public async Task Categories_BeyondTheLimit_AreRefusedWithARemedy()
    {
        var train = await Cluster.Learning.ReadAsync(_folder.Write("train.csv", "city,y\nc0,1\nc1,2\n"), null, Token);
        var model = await new Pipeline(new OneHotEncoder { IgnoreUnknown = true }, new Ridge()).FitAsync(train, "y", null, Token);

        Assert.StartsWith("In 999 of 1,001 rows, column 'city'", Assert.Single((await PredictAsync(1001)).Warnings));
        var refusal = await Assert.ThrowsAsync<LearningFailedException>(() => PredictAsync(200_001));
        Assert.Matches("more than 200,000 different values.*split the table", refusal.Message);

        async Task<PredictionFile> PredictAsync(int cities)
        {
            var input = _folder.Write($"{cities}.csv", "id,city\n" + string.Concat(Enumerable.Range(0, cities).Select(i => $"{i},c{i}\n")));
            return await model.PredictToFileAsync(await Cluster.Learning.ReadAsync(input, null, Token), Output, null, null, Token);
        }
    }

    [LongFact]
    public async Task RowGroup_WithManyFeatures_IsPredictedInBatches()
    {
        var train = _folder.Write("train.csv", "city,y\n" + string.Concat(Enumerable.Range(0, 900).Select(i => $"c{i},{i % 100 == 0}\n")));
        var model = await new Pipeline(new OneHotEncoder(), new DecisionTreeClassifier())
            .FitAsync(await Cluster.Learning.ReadAsync(train, null, Token), "y", null, Token);
        var rows = Enumerable.Range(0, 10_000).Select(i => new { city = $"c{i % 900}" }).ToList();
        await ParquetSerializer.SerializeAsync(rows, _folder.File("in.parquet"), cancellationToken: Token);
        var table = await Cluster.Learning.ReadAsync(_folder.File("in.parquet"), null, Token);

        await model.PredictToFileAsync(table, Output, null, null, Token);

        Assert.Equal(rows.Select((row, i) => $"{row.city},{(i % 100 == 0 ? "True,0,1" : "False,1,0")}"), File.ReadLines(Output).Skip(1));
    }

    [LongFact]
    public async Task EveryKindOfModel_WritesWhatItPredicts()
    {
        var table = (await Cluster.Learning.ReadAsync(LearningCluster.File("penguins.csv"), null, Token)).DropMissing("sex");
        PipelineStep[] steps = [new SimpleImputer(), new StandardScaler(), new OneHotEncoder()];
        foreach (var (estimator, target, columns) in new (Estimator, string, int)[]
        {
            (new Pipeline([.. steps, new LogisticRegression()]), "species", 4),
            (new HistGradientBoostingClassifier { MaxIter = 3 }, "species", 4),
            (new Pipeline([.. steps, new SVC()]), "sex", 1),
            (new Pipeline([.. steps, new Ridge()]), "body_mass_g", 1),
        })
        {
            await CheckAsync(await estimator.FitAsync(table, target, null, Token), table, columns);
        }

        await CheckAsync(await new Pipeline([.. steps, new KMeans()]).FitAsync(table, null, Token), table, 1);
        var books = await Cluster.Learning.ReadAsync(LearningCluster.File("books.csv"), null, Token);
        var bayes = await new Pipeline(new TfidfVectorizer(), new MultinomialNB()).FitAsync(books, "book", null, Token);
        await CheckAsync(bayes, books, 1 + bayes.Report.Classes.Count);

        var pca = await new Pipeline([.. steps, new PCA { NComponents = 2 }]).FitAsync(table, null, Token);
        Assert.Equal(["pca0", "pca1"], (await pca.PredictToFileAsync(table, Output, new() { Keep = [] }, null, Token)).Columns);
        Assert.Equal(await pca.TransformAsync(table, Token), File.ReadLines(Output).Skip(1).Select(line => Numbers(line.Split(','))));

        async Task CheckAsync(TrainedModel model, LearningTable rows, int columns)
        {
            await Cluster.Models.PublishAsync("any-kind", model, Token);
            var file = await Cluster.Models.PredictToFileAsync("any-kind", rows, Output, new() { Keep = [] }, null, Token);
            var written = (await File.ReadAllLinesAsync(Output, Token)).Skip(1).Select(line => line.Split(',')).ToList();
            Assert.Equal((columns, 0), (file.Columns.Count, file.Warnings.Count));
            Assert.Equal(await model.PredictAsync(rows, Token), written.Select(row => row[0]));
            if (columns == 1)
                await Assert.ThrowsAsync<LearningFailedException>(() => model.PredictProbabilitiesAsync(rows, Token));
            else
                Assert.Equal(await model.PredictProbabilitiesAsync(rows, Token), written.Select(row => Numbers(row[1..])));
        }

        static double[] Numbers(string[] texts) => Array.ConvertAll(texts, text => double.Parse(text, CultureInfo.InvariantCulture));
    }

    [LongFact]
    public async Task Output_OutsideTheWritableFolders_IsRefused()
    {
        await using var cluster = await LearningCluster.StartAsync(
            1, silo => silo.AddClusterFiles(files => files.WritableFolders.Add(Directory.CreateDirectory(_folder.File("open")).FullName)));
        Cluster = cluster.Client;
        var (model, table) = (await TrainAsync(), await ReadAsync("in.csv", 9000));

        var file = await model.PredictToFileAsync(table, _folder.File("open/out.csv"), Ids, null, Token);
        var failure = await Assert.ThrowsAsync<LearningFailedException>(() => model.PredictToFileAsync(table, Output, null, null, Token));

        Assert.Equal(Expected(9000), await File.ReadAllLinesAsync(file.Path, Token));
        Assert.Contains("WritableFolders", failure.Message);
    }

    [LongestFact]
    public async Task Probabilities_BeyondTheLimits_GiveOnlyLogLoss()
    {
        var file = _folder.Write("in.csv", "x,y\n" + string.Concat(Enumerable.Range(0, 100_001).Select(i => $"{i % 100},c{i % 200}\n")));
        var table = await Cluster.Learning.ReadAsync(file, null, Token);
        var most = table.TrainTestSplit(100_000, shuffle: false).Test;
        var model = await new DecisionTreeClassifier().FitAsync(most, "y", null, Token);

        var (within, beyond) = (await model.ScoreAsync(most, Token), await model.ScoreAsync(table, Token));
        var failure = await Assert.ThrowsAsync<LearningFailedException>(() => model.PredictProbabilitiesAsync(table, Token));

        // Each class ties with one of the 199 others.
        Assert.Equal(1 - (0.5 / 199), within.RocAuc!.Value, 1e-12);
        Assert.Equal((null, null, 0), (beyond.RocAuc, beyond.AveragePrecision, beyond.Curves.Count));
        Assert.Equal(Math.Log(2), beyond.LogLoss!.Value, 1e-12);
        Assert.Contains("at most 25,000 can be predicted at once", failure.Message);
    }

    [LongestTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Output_WhenASiloDiesAndTheVersionChanges_IsWholeAndOfOneVersion(bool isDriver)
    {
        var storage = new SharedStorage();
        await using var cluster = await LearningCluster.StartAsync(
            3,
            silo => silo.AddClusterLearning(options => options.BlockBytes = 1 << 10)
                .Services.AddKeyedSingleton<IGrainStorage>("Default", storage),
            losesASilo: true);
        Cluster = cluster.Client;
        await Cluster.Models.PublishAsync("changing", await TrainAsync("other"), Token);
        await Cluster.Models.PublishAsync("changing", await TrainAsync(), Token);
        var (table, killed) = (await ReadAsync("in.csv", 300_000), false);
        var progress = new SynchronousProgress(now =>
        {
            if (killed)
                return;
            Cluster.Models.UseVersionAsync("changing", 1, Token).GetAwaiter().GetResult();
            var driver = cluster.Driver;
            killed = driver is not null;
            _ = cluster.Silos.KillSiloAsync(isDriver ? driver! : cluster.Silos.Silos.First(silo => silo != driver), Token);
        });

        var file = await Cluster.Models.PredictToFileAsync("changing", table, Output, Ids, progress, Token);

        Assert.Equal((true, 2), (killed, file.Version));
        Assert.Equal(Expected(300_000), await File.ReadAllLinesAsync(Output, Token));
        Assert.Empty(Directory.GetFiles(_folder.Path, "*.tmp"));
    }

    private static string[] Expected(int rows) =>
        [Header, .. Enumerable.Range(0, rows).Select(row => $"{row:D6},{(row % 7 > 0 ? "yes,0,1" : "no,1,0")}")];

    private async Task<TrainedModel> TrainAsync(string yes = "yes")
    {
        var file = _folder.Write("train.csv", $"x,city,y\n0,A,no\n0,B,no\n1,A,{yes}\n1,B,{yes}\n");
        return await new Pipeline(new OneHotEncoder { IgnoreUnknown = true }, new DecisionTreeClassifier())
            .FitAsync(await Cluster.Learning.ReadAsync(file, null, Token), "y", null, Token);
    }

    private async Task<LearningTable> ReadAsync(string name, int rows, string last = "")
    {
        var lines = name.EndsWith(".jsonl", StringComparison.Ordinal)
            ? Enumerable.Range(0, rows).Select(row => $$"""{"id":"{{row:D6}}","x":{{row % 7}},"city":"A"}""")
            : Enumerable.Range(0, rows).Select(row => $"{row:D6},{row % 7},A").Prepend("id,x,city");
        Stream file = File.Create(_folder.File(name));
        await using (var bytes = name.EndsWith(".gz", StringComparison.Ordinal) ? new GZipStream(file, CompressionMode.Compress) : file)
            await bytes.WriteAsync(Encoding.Latin1.GetBytes(string.Join('\n', lines.Append(last))), Token);
        return await Cluster.Learning.ReadAsync(_folder.File(name), new TableOptions { UnclearAsStrings = true }, Token);
    }
}
