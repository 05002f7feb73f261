using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Cluster.Cli.Connection;
using Cluster.Learning;
using Cluster.Tests.Cli;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class TextTests(SharedLearningCluster shared) : IDisposable
{
    private const string Reviews = "title,note,n,liked\nGreat film,None,1,yes\nDull film,too long,-2,no\n1984,,3,yes\ndull,tbd,4,no\n";

    private static readonly string Books = LearningCluster.File("books.csv");
    private static readonly Pipeline Bayes = new(new TfidfVectorizer(), new MultinomialNB());

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterClient Cluster => shared.Cluster.Client;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public Task Books_NaiveBayes_HasScikitLearnsAnswers() => AssertGoldenAsync("default", new(), new MultinomialNB(), 1e-11);

    [LongestFact]
    public async Task Books_PairsOfWordsAndLogisticRegression_HaveScikitLearnsAnswers()
    {
        var pairs = new TfidfVectorizer { NgramRange = (1, 2), MinDf = 2, SublinearTf = true };
        await AssertGoldenAsync("bigrams", pairs, new MultinomialNB(), 1e-11);
        await AssertGoldenAsync("bigrams", pairs, new LogisticRegression(), 1e-5);
        await AssertGoldenAsync("default", new(), new LogisticRegression(), 1e-5);
    }

    [LongFact]
    public async Task Fit_ColumnOfTexts_NeedsNoOptions()
    {
        await using var host = await FakeAppHost.StartAsync();
        var few = Write(string.Join('\n', File.ReadLines(Books).Take(200)));

        var fit = await RunAsync("fit", Books, "--target", "book", "--test-size", "0.2", "--random-state", "42", "--publish", "books");

        Assert.StartsWith("accuracy 0.8227 on 220 rows", fit, StringComparison.Ordinal);
        Assert.Contains("free text, so the model is logistic", fit);
        Assert.Contains("TF-IDF of 5,725 terms: text", fit);
        Assert.StartsWith("kjv-bible", await RunAsync("predict", "books", "text=And the LORD said unto Moses"), StringComparison.Ordinal);
        Assert.Contains("TF-IDF of 1,000 terms", await RunAsync("fit", few, "--target", "book", "--model", "tree"));
        Assert.Contains(
            "TF-IDF of 50 terms",
            await RunAsync("fit", few, "--target", "book", "--model", "bayes", "--set", "MaxFeatures=50", "--set", "NgramRange=1,2"));
        Assert.Contains("terms: title", await RunAsync("fit", Write(Reviews), "--target", "liked", "--text", "title"));

        async Task<string> RunAsync(params string[] args)
        {
            var run = await CliRun.RunAsync(
                host.Folder, ["learning", .. args], (_, _, _) => Task.FromResult(new ClusterConnection(Cluster)), cancellationToken: Token);
            Assert.True(run.Output.Length > 0, run.Error);
            return run.Output + run.Error;
        }
    }

    [Fact]
    public async Task Texts_ThatLookLikeNumbersOrMarkers_AreWordsInFilesAndPublishedModels()
    {
        var table = await ReadAsync(Write(Reviews), new() { Texts = ["title", "note"], MissingValues = ["tbd"] });
        var model = await Bayes.FitAsync(table.Drop("n"), "liked", null, Token);
        await Cluster.Models.PublishAsync("reviews", model, Token);

        var ofFile = await model.PredictProbabilitiesAsync(await ReadAsync(Write("note,title\nNone,1984\n")), Token);
        var served = await Cluster.Models.PredictAsync("reviews", new { title = 1984, note = "None" }, Token);
        var unknown = await Cluster.Models.PredictAsync("reviews", new { title = "Zzz" }, Token);
        var output = Path.Combine(_folder.Path, "liked.csv");
        var written = await model.PredictToFileAsync(table, output, cancellationToken: Token);

        Assert.Equal(["yes", "no", "yes", "no"], File.ReadLines(output).Skip(1).Select(line => line.Split(',')[^3]));
        Assert.Contains("no term that the model knows", Assert.Single(written.Warnings));
        Assert.Equal(
            ["title=1984", "title=dull", "title=film", "title=great", "note=long", "note=none", "note=too"], model.Report.Features);
        Assert.Equal(("yes", 0), (served.Label, served.Warnings.Count));
        Assert.Equal(ofFile[0], served.Scores);
        Assert.Equal([0.5, 0.5], unknown.Scores);
        Assert.Equal(2, unknown.Warnings.Count(warning => warning.Contains("has no term that the model knows", StringComparison.Ordinal)));
        await Assert.ThrowsAsync<LearningFailedException>(() => Cluster.Models.PredictAsync("reviews", new { note = new { } }, Token));
    }

    [Fact]
    public async Task Sentences_InASmallFile_AreFreeText_AndPaddedNamesAreNot()
    {
        var rows = Enumerable.Range(0, 30).Select(i => $"\"Ann       Lee {i}\",\"it is, \"\"we\"\" say,\nthe day {i} of all\",{i % 2}\n");
        var table = await ReadAsync(Write($"name,text,y\n{string.Concat(rows)}"));

        var encoded = await new Pipeline(new OneHotEncoder(), new MultinomialNB()).FitAsync(table.Drop("name"), "y", null, Token);

        Assert.Equal([false, true, false], table.Schema.Columns.Select(column => column.IsFreeText));
        Assert.Contains("put a TfidfVectorizer", Assert.Single(encoded.Report.Warnings));
    }

    [Theory]
    [InlineData("a line without a comma\n")]
    [InlineData("one, two, \"\"three\"\", four\n")]
    public async Task Texts_OfManyLines_AreOneRowEach(string line)
    {
        var row = $"\"{string.Concat(Enumerable.Repeat(line, 1000))}\",spam\n";

        var table = await ReadAsync(Write($"text,kind\n{string.Concat(Enumerable.Repeat(row, 30))}"));

        Assert.Equal(["text", "kind"], table.Schema.Columns.Select(column => column.Name));
        Assert.Equal(30, table.Rows);
    }

    [Fact]
    public async Task Steps_ThatDoNotFit_SayWhatHelps()
    {
        var (books, bayes, words) = (await ReadAsync(Books), new MultinomialNB(), new TfidfVectorizer());
        var reviews = await ReadAsync(Write(Reviews), new() { Texts = ["title", "note"] });

        await RefusedAsync("add a TfidfVectorizer", books, bayes);
        await RefusedAsync("SVC takes up to 2,000. Set MaxFeatures", books, words, new SVC());
        await RefusedAsync("TableOptions.Texts", await ReadAsync(Write(Reviews)), words, new OneHotEncoder(), bayes);
        await RefusedAsync("Column 'n' has negative values", reviews, words, bayes);
        await RefusedAsync("Column 'n' has no terms", reviews, new ColumnTransformer { ["n"] = [words] }, bayes);
        await RefusedAsync("but not the target", reviews.Drop("n", "liked"), words, bayes);
        await RefusedAsync("Lower MinDf", reviews, words with { MinDf = 1.0 }, bayes);
        await RefusedAsync("MaxDf is 1.5", reviews, words with { MaxDf = 1.5 }, bayes);
        await RefusedAsync("NgramRange is (2, 1)", reviews, words with { NgramRange = (2, 1) }, bayes);
        await RefusedAsync("Alpha is 0", reviews, words, bayes with { Alpha = 0 });
    }

    [LongFact]
    public async Task Vocabulary_TooLargeForTheEstimator_IsRefused()
    {
        var path = Path.Combine(_folder.Path, "texts.csv.gz");
        await using (var file = new StreamWriter(new GZipStream(File.Create(path), CompressionLevel.Fastest)))
            await file.WriteAsync($"text,y\n{string.Concat(Enumerable.Range(0, 130_000).Select(i => $"w{i % 5000},{i % 900}\n"))}");
        var (table, words) = (await ReadAsync(path, new() { Texts = ["text"] }), new TfidfVectorizer());

        await RefusedAsync("reads 130,000 rows at once", table, words with { MaxFeatures = 2000 }, new Ridge());
        await RefusedAsync("900 classes and 5,000 features", table, words, new MultinomialNB());
    }

    [LongestTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Models_OnOneToThreeSilos_AndWhenOneDies_HaveTheSameBits(bool isDriver)
    {
        var logistic = new Pipeline(new TfidfVectorizer { NgramRange = (1, 2) }, new LogisticRegression());
        await using var one = await LearningCluster.StartAsync(1);
        await using var three = await LearningCluster.StartAsync(3, losesASilo: true);
        Task? kill = null;
        var progress = new SynchronousProgress(now =>
        {
            if (kill is null && now.Round >= 3 && three.Driver is { } driver)
                kill = three.Silos.KillSiloAsync(three.Silos.Silos.First(silo => silo == driver == isDriver), Token);
        });

        foreach (var (pipeline, observer) in new[] { (Bayes, null), (logistic, progress) })
        {
            var expected = await FitAsync(one, null);
            Assert.Equal(expected, await FitAsync(shared.Cluster, null));
            Assert.Equal(expected, await FitAsync(three, observer));

            async Task<byte[]> FitAsync(LearningCluster on, SynchronousProgress? onProgress) =>
                (await pipeline.FitAsync(await on.Client.Learning.ReadAsync(Books, null, Token), "book", onProgress, Token)).Bytes;
        }

        Assert.NotNull(kill);
        await kill;
    }

    private static async Task RefusedAsync(string message, LearningTable table, params PipelineStep[] steps)
    {
        var fit = new Pipeline(steps).FitAsync(table, table.Schema.Columns[^1].Name, null, Token);
        Assert.Contains(message, (await Assert.ThrowsAsync<LearningFailedException>(() => fit)).Message);
    }

    private static string Hash(IEnumerable<string> lines) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(lines.Select(line => line + "\n")))));

    private async Task AssertGoldenAsync(string name, TfidfVectorizer words, Estimator estimator, double tolerance)
    {
        using var goldens = JsonDocument.Parse(await File.ReadAllTextAsync(LearningCluster.File("text.json"), Token));
        var golden = goldens.RootElement.GetProperty("results");
        var (answers, file) = (golden.GetProperty($"{name}/{estimator.GetType().Name}"), Path.Combine(_folder.Path, "books.onnx"));
        var (train, test) = (await ReadAsync(Books)).TrainTestSplit(0.2, 42);

        var trained = await new Pipeline(words, estimator).FitAsync(train, "book", null, Token);
        await trained.SaveOnnxAsync(file, Token);
        var model = await Cluster.Learning.LoadOnnxAsync(file, Token);

        var terms = model.Report.Features.Select(feature => feature["text=".Length..]);
        var first = answers.GetProperty("first_probabilities").Deserialize<double[][]>()!;
        var probabilities = (await model.PredictProbabilitiesAsync(test, Token)).Take(first.Length).SelectMany(row => row);
        Assert.Equal(trained.Report.Coefficients, model.Report.Coefficients);
        Assert.Equal(golden.GetProperty($"{name}/tfidf").GetProperty("terms_sha256").GetString(), Hash(terms));
        Assert.Equal(answers.GetProperty("predictions_sha256").GetString(), Hash(await model.PredictAsync(test, Token)));
        Assert.Equal(first.SelectMany(row => row), probabilities, (one, other) => Math.Abs(one - other) < tolerance);
    }

    private Task<LearningTable> ReadAsync(string path, TableOptions? options = null) => Cluster.Learning.ReadAsync(path, options, Token);

    private string Write(string text)
    {
        var path = Path.Combine(_folder.Path, $"{Guid.NewGuid():N}.csv");
        File.WriteAllText(path, text);
        return path;
    }
}
