using Cluster.Learning;

namespace Cluster.Referees;

public sealed class MediaTests(RefereedCluster cluster, MediaFiles files) : IClassFixture<MediaFiles>
{
    private static readonly ImageOptions Small = new() { Width = 12, Height = 9 };
    private static readonly SoundOptions Short = new() { Seconds = 0.1 };
    private static readonly DecisionTreeClassifier Tree = new() { RandomState = 1 };

    private readonly ClusterLearning _learning = cluster.Client.Learning;
    private readonly ClusterModels _models = cluster.Client.Models;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Images_ReachAnOnnxModel_WithPillowsPixels()
    {
        var output = await PredictAsync("last", await ImagesAsync("images"));
        await PredictAsync("any", await ImagesAsync("images", Small with { Grayscale = true }));
        await PredictAsync("imagenet", await ImagesAsync("images", ImageOptions.ImageNet));

        var differences = await files.RunAsync("images", "last", "any", "imagenet");
        Assert.True(differences.Length == 0, differences);
        AssertEach(
            output.Warnings, "animated.gif (and 1 more) is animated", "deep.png has 16 bits", "transparent.gif (and 1 more) has transp",
            "It was given ReadImagesAsync with Width = 12, Height = 9");
    }

    [LongFact]
    public async Task Sounds_ReachAnOnnxModel_WithSciPysNumbers()
    {
        var table = await SoundsAsync("sounds");
        await PredictAsync("mel", table);
        await PredictAsync("wave", await SoundsAsync("sounds", Short with { MelBands = 0 }));

        var differences = await files.RunAsync("sounds", "mel", "wave");
        Assert.True(differences.Length == 0, differences);
        AssertEach(table.Warnings, "pcm-1-8000.wav (and 1 more) is longer");
        AssertEach((await SoundsAsync("truncated")).Warnings, "may be incomplete");
    }

    [Fact]
    public async Task Rows_AreInTheOrderOfTheirNames_AndOutputsNameTheirFiles()
    {
        var table = await ImagesAsync("colors");
        var (train, test) = table.TrainTestSplit(30, shuffle: false);
        var model = await Tree.FitAsync(table, "label", null, Token);
        await _models.PublishAsync("colors", model, Token);
        await model.PredictToFileAsync(test, files["own.csv"], null, null, Token);
        await _models.PredictToFileAsync("colors", test, files["served.csv"], null, null, Token);

        Assert.Equal(["file", "label", "image"], table.Schema.Columns.Select(column => column.Name));
        Assert.Equal([.. Enumerable.Repeat("blue", 30), .. Enumerable.Repeat("green", 30)], await model.PredictAsync(train, Token));
        Assert.Equal(Enumerable.Repeat("red", 30), await model.PredictAsync(await ImagesAsync("colors/red/"), Token));
        Assert.Equal(File.ReadLines(files["own.csv"]), File.ReadLines(files["served.csv"]));
        Assert.Equal(
            Enumerable.Range(0, 30).Select(number => $"red/{number}.jpg,red,red").Append("file,label,prediction").Order(),
            File.ReadLines(files["own.csv"]).Select(line => string.Join(',', line.Split(',')[..3])).Order());
    }

    [LongFact]
    public async Task OtherEstimators_TakeAFolder()
    {
        var table = await ImagesAsync("colors", Small with { Width = 2, Height = 2 });
        Estimator[] classifiers = [new LogisticRegression(), new SVC(), new HistGradientBoostingClassifier { MaxIter = 5 }];

        foreach (var classifier in classifiers)
            Assert.Equal(1, (await (await classifier.FitAsync(table, "label", null, Token)).ScoreAsync(table, Token)).Score);
        var clusters = await new KMeans { NClusters = 3, RandomState = 1 }.FitAsync(table, cancellationToken: Token);
        Assert.Equal(3, (await clusters.PredictAsync(table, Token)).Chunk(30).Select(some => some.Distinct().Single()).Distinct().Count());
    }

    [Fact]
    public async Task PublishedModel_TakesTheContentOfAFile()
    {
        var model = await new LogisticRegression().FitAsync(await SoundsAsync("tones"), "label", null, Token);
        await _models.PublishAsync("tones", model, Token);
        string[] names = ["tones/low/1.wav", "tones/high/1.wav"];

        var answers = await _models.PredictManyAsync("tones", names.Select(name => new { sound = File.ReadAllBytes(files[name]) }), Token);

        Assert.Equal(["low", "high"], answers.Select(answer => answer.Label));
        AssertEach(answers[0].Warnings, "The sound is longer");
        Assert.Contains("content of a file", await FailureAsync(_models.PredictAsync("tones", new { sound = "low/1.wav" }, Token)));
        Assert.Contains("row 1 is not a WAV", await FailureAsync(_models.PredictAsync("tones", new { sound = new byte[3] }, Token)));
    }

    [Fact]
    public async Task Model_GivenAnotherFormat_RefusesIt()
    {
        var model = await Tree.FitAsync(await ImagesAsync("colors"), "label", null, Token);
        await model.SaveOnnxAsync(files["tree.onnx"], Token);
        var turned = await ImagesAsync("colors", new ImageOptions { Width = 9, Height = 12 });
        var shifted = await ImagesAsync("colors", Small with { Mean = [0.5] });

        Assert.Contains("trained on ReadImagesAsync with Width = 12", await FailureAsync(model.ScoreAsync(turned, Token)));
        Assert.Contains("Mean = [0.5, 0.5, 0.5]", await FailureAsync(PredictAsync("tree", shifted)));
        Assert.Contains("(1, 9, 12, 3), and the images are Float (any, 3, 12, 9)", await FailureAsync(PredictAsync("last", turned)));
        Assert.Contains("the sounds are Float (any, 40, 5)", await FailureAsync(PredictAsync("wave", await SoundsAsync("tones"))));
    }

    [Fact]
    public async Task BadFiles_AreAllNamed()
    {
        AssertEach(
            (await FailureAsync(ImagesAsync("bad"))).Split('\n'), "9 of the files", "B.JPG is damaged", "a.bmp is damaged",
            "a.gif is damaged", "a.png is damaged", "a.webp is damaged", "empty.png is empty", "huge.png has 10,001 by 10,000",
            "progressive.jpg is damaged", "scan.tif is not a JPEG");
        AssertEach(
            (await FailureAsync(SoundsAsync("bad"))).Split('\n'), "4 of the files", "nan.wav has samples that are NaN",
            "none.wav has no samples", "song.mp3 is not a WAV", "wide.wav is encoded as Pcm with 64 bits");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task UntidyFolder_IsReported(bool isStored)
    {
        var root = isStored ? Path.Combine(cluster.StoreFolder, "untidy") : files["untidy"];
        var path = isStored ? "store://main/untidy" : root;
        Array.ForEach(["007/a.png", "7/old/a.png", "7/Thumbs.db", "7/._a.png", "__MACOSX/7/a.png", ".cache/a.png", "7/notes.txt"], Add);
        if (!isStored)
            Directory.CreateSymbolicLink(Path.Combine(root, "linked"), files["colors/red"]);

        var table = await _learning.ReadImagesAsync(path, Small, Token);

        var report = (await Tree.FitAsync(table, "label", null, Token)).Report;
        Assert.Equal(["007", "7"], report.Classes);
        Assert.Equal(2, report.Rows);
        string[] expected = ["7/notes.txt is left out", "7/old/a.png has the label '7'", "Subfolder linked is not a class"];
        AssertEach(table.Warnings, isStored ? expected[..2] : expected);
        Add("loose.png");
        Assert.Contains("loose.png has no class", await FailureAsync(_learning.ReadImagesAsync(path, Small, Token)));

        void Add(string name)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(root, name))!);
            File.Copy(files["images/a.png"], Path.Combine(root, name));
        }
    }

    [Fact]
    public async Task WrongOptionsAndLimits_AreRefused()
    {
        Assert.Contains("is not a folder", await FailureAsync(ImagesAsync("images/a.png")));
        Assert.Contains("holds no sounds", await FailureAsync(SoundsAsync("images")));
        Assert.Contains("limit is 786,432", await FailureAsync(ImagesAsync("images", new() { Width = 600, Height = 600 })));
        Assert.Contains("ShorterSide is 10", await FailureAsync(ImagesAsync("images", Small with { ShorterSide = 10 })));
        Assert.Contains("Std needs", await FailureAsync(ImagesAsync("images", Small with { Std = [0] })));
        Assert.Contains("Mean needs", await FailureAsync(ImagesAsync("images", ImageOptions.ImageNet with { Grayscale = true })));
        Assert.Contains("Seconds is NaN", await FailureAsync(SoundsAsync("tones", new() { Seconds = double.NaN })));
        Assert.Contains("up to 16,384", await FitAsync(await SoundsAsync("tones", new() { Seconds = 2, MelBands = 0 })));
        Assert.Contains("a subfolder for each class", await FitAsync(await SoundsAsync("tones/low"), "file"));
        Assert.Contains("the only feature", await FitAsync((await SoundsAsync("tones")).Drop("sound")));

        static Task<string> FitAsync(LearningTable table, string name = "label") => FailureAsync(Tree.FitAsync(table, name, null, Token));
    }

    private static void AssertEach(IEnumerable<string> messages, params string[] parts) =>
        Assert.Collection(messages, Array.ConvertAll<string, Action<string>>(parts, part => message => Assert.Contains(part, message)));

    private static async Task<string> FailureAsync(Task work) => (await Assert.ThrowsAsync<LearningFailedException>(() => work)).Message;

    private Task<LearningTable> ImagesAsync(string folder, ImageOptions? options = null) =>
        _learning.ReadImagesAsync(files[folder], options ?? Small, Token);

    private Task<LearningTable> SoundsAsync(string folder, SoundOptions? options = null) =>
        _learning.ReadSoundsAsync(files[folder], options ?? Short, Token);

    private async Task<PredictionFile> PredictAsync(string model, LearningTable table)
    {
        await _models.PublishAsync($"media-{model}", files[$"{model}.onnx"], null, Token);
        return await _models.PredictToFileAsync($"media-{model}", table, files[$"{model}.csv"], null, null, Token);
    }
}
