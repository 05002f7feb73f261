using System.Text.Json;

namespace Cluster.Learning.Training;

public sealed class ScoresTests
{
    [Theory]
    [InlineData("iris")]
    [InlineData("digits")]
    [InlineData("breast_cancer")]
    public void ConfusionMatrix_MergedParts_HasScikitLearnsScores(string name)
    {
        var expected = Tables.Reference("scores", name);
        var (truth, predicted) = (Whole(expected, "truth"), Whole(expected, "predicted"));
        var classes = truth.Max() + 1;
        var cut = truth.Length / 3;
        var matrix = ConfusionMatrix.Of(truth.AsSpan(cut..), predicted.AsSpan(cut..), classes)
            .Merge(ConfusionMatrix.Of(truth.AsSpan(..cut), predicted.AsSpan(..cut), classes));

        for (var row = 0; row < classes; row++)
        {
            Assert.Equal(expected.GetProperty("confusion")[row].Numbers(), Enumerable.Range(0, classes)
                .Select(column => (double)matrix[row, column]));
        }
        Assert.Equal(expected.GetProperty("accuracy").GetDouble(), matrix.Accuracy, 1e-12);
        Same(expected.GetProperty("None"), [.. Enumerable.Range(0, classes).Select(matrix.Score)]);
        Same(expected.GetProperty("macro"), matrix.Score(Average.Macro));
        Same(expected.GetProperty("micro"), matrix.Score(Average.Micro));
        Same(expected.GetProperty("weighted"), matrix.Score(Average.Weighted));
    }

    [Fact]
    public void ConfusionMatrix_ClassThatNeverOccurs_DoesNotCountInAverages()
    {
        var matrix = ConfusionMatrix.Of([0, 0, 2], [0, 2, 2], 4);
        Assert.Equal(new ClassScores(0.75, 0.75, 2 / 3.0), matrix.Score(Average.Macro));
        Assert.Equal(default, matrix.Score(1));
    }

    [Theory]
    [InlineData("iris")]
    [InlineData("breast_cancer")]
    public void LogLoss_Probabilities_IsScikitLearns(string name)
    {
        var expected = Tables.Reference("scores", name);
        var rows = expected.GetProperty("probabilities").EnumerateArray().Select(row => row.Numbers()).ToArray();
        double[][] columns = [.. Enumerable.Range(0, rows[0].Length).Select(column => rows.Select(row => row[column]).ToArray())];
        var truth = Whole(expected, "truth");
        Assert.Equal(expected.GetProperty("log_loss").GetDouble(), ProbabilityScores.LogLoss(truth, columns).Mean(truth.Length), 1e-12);
        if (name == "breast_cancer")
            Assert.Equal(expected.GetProperty("roc_auc").GetDouble(), ProbabilityScores.Rank(Of(1), Of(0))!.RocAuc, 1e-12);

        double[] Of(int label) => [.. columns[1].Where((_, row) => truth[row] == label)];
    }

    [Fact]
    public void Rank_EqualScores_ShareOneThreshold()
    {
        var ranking = ProbabilityScores.Rank([0.5, 0.9], [0.1, 0.5])!;

        Assert.Equal(3.5 / 4, ranking.RocAuc);
        Assert.Equal((1 + 2 / 3.0) / 2, ranking.AveragePrecision, 1e-15);
        Assert.Equal([new(0.9, 0, 0.5, 1), new(0.5, 0.5, 1, 2 / 3.0), new(0.1, 1, 1, 0.5)], ranking.Points);
        Assert.Null(ProbabilityScores.Rank([0.5], []));
    }

    [Fact]
    public void LogLoss_ProbabilityOfZero_IsFinite() =>
        // scikit-learn 1.2.1: log_loss([0, 1], [[1, 0], [1, 0]]).
        Assert.Equal(18.021826694558577, ProbabilityScores.LogLoss([0, 1], [[1, 1], [0, 0]]).Mean(2), 1e-12);

    [Fact]
    public void RegressionScore_MergedParts_HasScikitLearnsScoresAndOneResult()
    {
        var expected = Tables.Reference("scores", "diabetes");
        var (truth, predicted) = (expected.GetProperty("truth").Numbers(), expected.GetProperty("predicted").Numbers());
        var whole = new RegressionScore().Add(truth, predicted);
        var parts = new RegressionScore().Add(truth.AsSpan(100..), predicted.AsSpan(100..))
            .Add(new RegressionScore().Add(truth.AsSpan(..100), predicted.AsSpan(..100)));
        Assert.Equal(expected.GetProperty("r2").GetDouble(), whole.R2, 1e-12);
        Assert.Equal(1, whole.MeanSquaredError / expected.GetProperty("mse").GetDouble(), 1e-12);
        Assert.Equal(1, whole.MeanAbsoluteError / expected.GetProperty("mae").GetDouble(), 1e-12);
        Assert.Equal(
            (whole.R2, whole.MeanSquaredError, whole.MeanAbsoluteError), (parts.R2, parts.MeanSquaredError, parts.MeanAbsoluteError));
    }

    [Fact]
    public void R2_TargetThatDoesNotVary_IsOneOnlyWithoutErrors()
    {
        Assert.Equal(1, new RegressionScore().Add([3, 3], [3, 3]).R2);
        Assert.Equal(0, new RegressionScore().Add([3, 3], [3, 4]).R2);
    }

    [Fact]
    public void ExactTotal_NumbersThatCancel_LosesNothing()
    {
        var total = new ExactTotal();
        foreach (var value in new[] { 1e300, 3.0, double.Epsilon, -1e300, 1e-20, -3.0, -1e-20 })
            total.Add(value);
        Assert.Equal(1, total.ToBigInteger());
    }

    private static int[] Whole(JsonElement parent, string name) =>
        [.. parent.GetProperty(name).EnumerateArray().Select(number => number.GetInt32())];

    private static void Same(JsonElement expected, params ClassScores[] scores)
    {
        Near(expected[0].Numbers(), scores.Select(score => score.Precision));
        Near(expected[1].Numbers(), scores.Select(score => score.Recall));
        Near(expected[2].Numbers(), scores.Select(score => score.F1));
    }

    private static void Near(double[] expected, IEnumerable<double> actual) =>
        Assert.All(expected.Zip(actual), pair => Assert.Equal(pair.First, pair.Second, 1e-12));
}
