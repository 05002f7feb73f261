using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.Playwright;

namespace Cluster.Browser;

/// <summary>Tests training and prediction, on the page and through the HTTP API.</summary>
[Collection(ClusterCollection.Name)]
public sealed class LearningPageTests(RunningCluster cluster, Chromium chromium)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Model_IsTrainedOnATable_Published_AndPredicts()
    {
        var query = $"CREATE TABLE birds AS FROM '{Repository.Table("penguins.csv")}'";
        (await cluster.Http.PostAsJsonAsync("api/sql", new { query, write = true }, Cancel)).EnsureSuccessStatusCode();
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/learning");
        var training = tab.Region("New model");
        await training.GetByLabel("Data source").SelectOptionAsync("birds");
        await Expect(training).ToContainTextAsync("Biscoe, Dream, Torgersen");
        await training.GetByLabel("Column to predict").SelectOptionAsync("species");
        await training.GetByLabel("Settings").FillAsync("NEstimators=20");
        await training.GetByRole(AriaRole.Button, new() { Name = "Train" }).ClickAsync();
        await Expect(training.Locator(".confusion tbody th")).ToHaveTextAsync(["Adelie", "Chinstrap", "Gentoo"]);
        await Expect(training.Locator(".bars")).ToContainTextAsync("bill_length_mm");
        await training.GetByLabel("Curves for the class").SelectOptionAsync("Adelie");
        await Expect(training.GetByRole(AriaRole.Img, new() { Name = "precision by recall for Adelie" })).ToBeVisibleAsync();
        await training.GetByLabel("Publish as").FillAsync("penguins");

        // The slow double click gives the page time to show the first version, so the second click would name a current state.
        await training.GetByRole(AriaRole.Button, new() { Name = "Publish" }).DblClickAsync(new() { Delay = 400 });
        await Expect(training).ToContainTextAsync("Published version 1 of penguins");

        var models = tab.Region("Models");
        await models.GetByText("penguins").First.ClickAsync();
        await models.GetByLabel("island").SelectOptionAsync("Torgersen");
        await models.GetByLabel("bill_length_mm").FillAsync("39.1");
        await models.GetByLabel("flipper_length_mm").FillAsync("181");
        await models.GetByRole(AriaRole.Button, new() { Name = "Predict" }).ClickAsync();
        await Expect(models.Locator(".learn-answer")).ToHaveTextAsync("Adelie");
        await Expect(tab.Region("Training runs")).ToContainTextAsync("RandomForestClassifier");
        await Expect(training).ToContainTextAsync("Baseline: accuracy 0.");
        await models.GetByLabel("Table or files with new rows").FillAsync("birds");
        await models.GetByRole(AriaRole.Button, new() { Name = "Compare versions" }).ClickAsync();
        await Expect(models.Locator("[data-label='On new rows']")).ToContainTextAsync("ROC AUC");
        await Expect(models).ToContainTextAsync("species from 7 inputs, on 258 rows of birds");
        await Expect(models).ToContainTextAsync("The training used the same source");
        (await cluster.Http.PostAsJsonAsync("api/sql", new { query = "DROP TABLE birds", write = true }, Cancel)).EnsureSuccessStatusCode();
        await tab.ShootBothWidthsAsync("learning-model");

        using var answer = await cluster.Http.PostAsJsonAsync(
            "api/models/penguins/predict", new[] { new { island = "Torgersen", bill_length_mm = 39.1 } }, Cancel);
        Assert.Equal("Adelie", (await answer.Content.ReadFromJsonAsync<JsonElement>(Cancel))[0].GetProperty("label").GetString());
        var all = await cluster.Http.GetFromJsonAsync<JsonElement[]>("api/models", Cancel);
        Assert.Equal(1, all!.Single(model => model.GetProperty("name").ValueEquals("penguins")).GetProperty("versions").GetArrayLength());
    }

    [LongFact]
    public async Task File_WithoutATarget_ShowsComponentsAndClusters()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/learning");
        var form = tab.Region("New model");
        await form.GetByLabel("File, folder or glob").FillAsync(Repository.Table("wine.csv"));
        await form.GetByRole(AriaRole.Button, new() { Name = "Read" }).ClickAsync();
        await form.GetByLabel("Column to predict").SelectOptionAsync("");
        await form.GetByRole(AriaRole.Checkbox, new() { Name = "target" }).UncheckAsync();
        await form.GetByLabel("Standardize").CheckAsync();
        foreach (var (model, answer) in new[] { ("pca", "of the variance"), ("kmeans", "Silhouette 0.28") })
        {
            await form.GetByRole(AriaRole.Combobox, new() { Name = "Model" }).SelectOptionAsync(model);
            await form.GetByRole(AriaRole.Button, new() { Name = "Train" }).ClickAsync();
            await Expect(form.Locator(".learn-answer")).ToContainTextAsync(answer);
        }

        await Expect(form.Locator(".clusters svg > circle")).ToHaveCountAsync(178);
        await Expect(form.Locator(".clusters text")).ToHaveTextAsync(["0", "1", "2"]);
        await tab.ShootBothWidthsAsync("learning-clusters");
    }

    [LongestFact]
    public async Task Texts_NeedNoChoices_AndAutoRanksTheModels()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/learning");
        var form = tab.Region("New model");
        await form.GetByLabel("File, folder or glob").FillAsync(Repository.Table("books.csv"));
        await form.GetByRole(AriaRole.Button, new() { Name = "Read" }).ClickAsync();
        await form.GetByRole(AriaRole.Button, new() { Name = "Train" }).ClickAsync();
        await Expect(form.Locator(".bars")).ToContainTextAsync("text=elizabeth");

        await form.GetByLabel("File, folder or glob").FillAsync(Repository.Table("iris.csv"));
        await form.GetByRole(AriaRole.Button, new() { Name = "Read" }).ClickAsync();
        await Expect(form).ToContainTextAsync("150 rows");
        await form.GetByRole(AriaRole.Combobox, new() { Name = "Model" }).SelectOptionAsync("auto");
        await form.GetByLabel("Settings").FillAsync("NEstimators=0; MaxIter=5");
        await form.GetByRole(AriaRole.Button, new() { Name = "Train" }).ClickAsync();

        var ranking = form.GetByRole(AriaRole.Table, new() { Name = "Ranking" }).Locator("tbody tr");
        await Expect(ranking.First).ToContainTextAsync("(chosen)");
        await Expect(ranking.Last).ToContainTextAsync("a forest needs at least one tree");
        await tab.ShootBothWidthsAsync("learning-auto");
    }

    [LongestFact]
    public async Task LearningSample_HasScikitLearnsScores_AndWritesItsFile()
    {
        await cluster.HealthyAsync();
        var folder = cluster.CreateClientFolder();

        await using var sample = ProgramRun.Start(Repository.LearningSample, folder, []);

        Assert.True(await sample.HasEndedAsync(), sample.Output);
        Assert.Contains("Accuracy 0.86 and ROC AUC 0.97 on 84 held-out", sample.Output, StringComparison.Ordinal);
        Assert.Equal(345, File.ReadLines(Path.Combine(folder, "predicted-penguins.csv")).Count());
    }

    [Fact]
    public async Task OnnxFile_IsPublishedOverHttp_AndErrorsAreExplained()
    {
        var file = await File.ReadAllBytesAsync(Repository.Table("onnx/torch_mlp_iris.onnx"), Cancel);
        using (var published = await cluster.Http.PutAsync(
            "api/models/iris?class=setosa&class=versicolor&class=virginica", new ByteArrayContent(file), Cancel))
        {
            Assert.Equal("pytorch", (await published.Content.ReadFromJsonAsync<JsonElement>(Cancel)).GetProperty("versions")[0]
                .GetProperty("kind").GetString());
        }

        using var answer = await cluster.Http.PostAsJsonAsync("api/models/iris/predict", new[] { new[] { 5.1, 3.5, 1.4, 0.2 } }, Cancel);
        Assert.Equal("setosa", (await answer.Content.ReadFromJsonAsync<JsonElement>(Cancel))[0].GetProperty("label").GetString());
        using var wrong = await cluster.Http.PostAsJsonAsync("api/models/iris/predict", new[] { new[] { 5.1 } }, Cancel);
        Assert.Contains("the model takes 4", await wrong.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);
        var request = new { paths = new[] { Repository.Table("iris.csv") }, keep = new[] { "target" }, output = "store://main/iris.tsv" };
        using var written = await cluster.Http.PostAsJsonAsync("api/models/iris/predict-file", request, Cancel);
        Assert.Contains(
            """ "rows":150,"columns":["target","prediction","score_setosa", """.Trim(), await written.Content.ReadAsStringAsync(Cancel));
        using var noTable = await cluster.Http.PostAsJsonAsync("api/models/iris/predict-file", new { request.output }, Cancel);
        Assert.Equal(System.Net.HttpStatusCode.BadRequest, noTable.StatusCode);
        using var misspelled = await cluster.Http.PostAsJsonAsync(
            "api/models/iris/predict-file", new { request.paths, request.keep, request.output, options = new { sheets = "a" } }, Cancel);
        Assert.Contains("sheets", await misspelled.Content.ReadAsStringAsync(Cancel));
        using var missing = await cluster.Http.GetAsync("api/models/roses", Cancel);
        Assert.Equal(System.Net.HttpStatusCode.NotFound, missing.StatusCode);
    }
}
