using System.Text.Json;
using Cluster.Learning;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class ColumnTransformerTests(SharedLearningCluster shared)
{
    private static readonly ColumnTransformer Features = new()
    {
        ["body_mass_g", "bill_length_mm"] = [new SimpleImputer { Strategy = ImputerStrategy.Median }, new StandardScaler()],
        [Columns.Numbers] = [new SimpleImputer()],
        ["sex"] = [new SimpleImputer { Strategy = ImputerStrategy.MostFrequent }, new OneHotEncoder()],
        ["island"] = [new OneHotEncoder()],
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterClient Cluster => shared.Cluster.Client;

    [Fact]
    public async Task Coefficients_AreThoseOfScikitLearn()
    {
        var model = await FitAsync(Features);

        var expected = JsonSerializer.Deserialize<double[]>(await File.ReadAllTextAsync(LearningCluster.File("columns.json"), Token))!;
        Assert.Equal(expected, model.Report.Coefficients[0], (one, other) => Math.Abs(one - other) < 1e-9);
        Assert.Equal(
            [
                "body_mass_g", "bill_length_mm", "bill_depth_mm", "flipper_length_mm", "sex=female", "sex=male", "island=Biscoe",
                "island=Dream", "island=Torgersen",
            ],
            model.Report.Features);
    }

    [Fact]
    public async Task PublishedModel_FillsOnlyTheColumnsThatHaveAnImputer()
    {
        await Cluster.Models.PublishAsync("columns", await FitAsync(Features), Token);

        Assert.InRange((await Cluster.Models.PredictAsync("columns", new { island = "Dream" }, Token)).Number!.Value, 2007, 2009);
        var refused = await Assert.ThrowsAsync<LearningFailedException>(
            () => Cluster.Models.PredictAsync("columns", new { sex = "male" }, Token));
        Assert.Contains("no value in column 'island'", refused.Message);
    }

    [Fact]
    public async Task Entries_ThatDoNotFit_SayWhatHelps()
    {
        Assert.Contains(
            "names 'bill', which is not a feature. The features are species, island", await FailureAsync(new() { ["bill"] = [] }));
        Assert.Contains("names 'year', which is not a feature", await FailureAsync(new() { ["year"] = [] }));
        Assert.Contains("names column 'island' twice", await FailureAsync(new() { ["island"] = [], ["Island"] = [] }));
        Assert.Contains("TableOptions.Categories", await FailureAsync(new() { ["body_mass_g"] = [new OneHotEncoder()] }));
        Assert.Contains("cannot be scaled", await FailureAsync(new() { [Columns.Categories] = [new StandardScaler()] }));
        Assert.Contains(
            "Column 'body_mass_g' has no value in line 5",
            await FailureAsync(new() { ["body_mass_g"] = [], [Columns.Numbers] = [new SimpleImputer()] }));
        Assert.Throws<ArgumentException>(() => new ColumnTransformer { ["island"] = [new Ridge()] });
        Assert.Throws<ArgumentException>(() => new Pipeline(Features, new StandardScaler(), new Ridge()));

        async Task<string> FailureAsync(ColumnTransformer features) =>
            (await Assert.ThrowsAsync<LearningFailedException>(() => FitAsync(features))).Message;
    }

    private async Task<TrainedModel> FitAsync(ColumnTransformer features) =>
        await new Pipeline(features, new Ridge()).FitAsync(
            await Cluster.Learning.ReadAsync(LearningCluster.File("penguins.csv"), cancellationToken: Token),
            "year",
            cancellationToken: Token);
}
