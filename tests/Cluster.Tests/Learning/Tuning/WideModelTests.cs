using Cluster.Learning;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class WideModelTests(SharedLearningCluster shared) : TuningTest(shared)
{
    [LongestFact]
    public async Task LogisticRegression_NearlyFourMillionCoefficients_IsTrainedAndScored()
    {
        var texts = Enumerable.Range(0, 4000).Select(row => string.Join(' ', Enumerable.Range(0, 24).Select(word => $"w{row}x{word}")));
        var table = await ReadAsync(Write(texts.Select((text, row) => $"the kind{row % 40} {text},c{row % 40}").Prepend("text,y")));
        var features = new ColumnTransformer { ["text"] = [new TfidfVectorizer()] };

        var model = await FitAsync(new Pipeline(features, new LogisticRegression()), table);

        Assert.Equal(96_041, model.Report.Features.Count);
        Assert.Equal(1, (await model.ScoreAsync(table, cancellationToken: Token)).Score);
    }

    [LongestFact]
    public async Task LinearSVC_StoppedBeforeTheOptimum_WarnsInTheReport()
    {
        var books = await ReadAsync(LearningCluster.File("books.csv"));

        var model = await new Pipeline(new TfidfVectorizer { MaxFeatures = 400 }, new LinearSVC { C = 1e6 })
            .FitAsync(books, "book", null, Token);

        Assert.Contains(model.Report.Warnings, warning => warning.Contains("before it reached the optimum", StringComparison.Ordinal));
    }
}
