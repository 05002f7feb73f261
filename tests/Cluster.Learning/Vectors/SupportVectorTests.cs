using System.Text.Json;

namespace Cluster.Learning.Training;

public sealed class SupportVectorTests
{
    private static readonly JsonElement[] Stored =
        [.. JsonElement.Parse(File.ReadAllText(Tables.PathOf("vectors.json"))).EnumerateArray()];

    public static TheoryData<int> References => [.. Enumerable.Range(0, Stored.Length)];

    [Theory]
    [InlineData("iris")]
    [InlineData("wine")]
    [InlineData("breast_cancer")]
    [InlineData("digits")]
    public void SVC_TestRows_PredictsTheGoldenLabels(string name)
    {
        var (train, test) = Tables.ReadSplit(name);
        var (scaledTrain, scaledTest) = (Tables.Standardise(train, train), Tables.Standardise(test, train));
        Assert.Equal(Labels("SVC_rbf"), Tables.Train(new SvcTrainer().Start(), train).Predict(test));
        Assert.Equal(Labels("SVC_rbf_scaled"), Tables.Train(new SvcTrainer().Start(), scaledTrain).Predict(scaledTest));
        Assert.Equal(Labels("SVC_linear_scaled"), Tables.Train(new SvcTrainer { Kernel = KernelKind.Linear }.Start(), scaledTrain)
            .Predict(scaledTest));

        int[] Labels(string model) =>
            [.. Tables.Golden(name, model).GetProperty("test_pred").EnumerateArray().Select(label => label.GetInt32())];
    }

    [LongestTheory]
    [MemberData(nameof(References))]
    public void Train_OtherSettings_AnswersAsScikitLearn(int number)
    {
        var reference = Stored[number];
        var name = reference.GetProperty("name").GetString()!;
        var settings = reference.GetProperty("settings");
        var (train, test) = Tables.ReadSplit(name.Split(' ')[0]);
        (train, test) = (Tables.Standardise(train, train), Tables.Standardise(test, train));
        if (name.EndsWith("parity", StringComparison.Ordinal))
            train = train with { Target = [.. train.Target.Select(target => target % 2)] };
        var vectors = reference.GetProperty("vectors").GetInt32();
        var predicted = reference.GetProperty("predicted").Numbers();
        if (reference.GetProperty("estimator").GetString() == "SVC")
        {
            var model = Tables.Train(With(new SvcTrainer(), settings).Start(), train);
            Assert.Equal(predicted, model.Predict(test).Select(label => (double)label));
            AssertClose(
                [.. reference.GetProperty("values").EnumerateArray().SelectMany(row => row.Numbers())],
                [.. Enumerable.Range(0, 10).SelectMany(row => model.Functions.Compute(test).Select(values => values[row]))]);
            Assert.InRange(model.Functions.Vectors.Length, vectors - 3, vectors + 3);
        }
        else
        {
            var estimator = new SvrTrainer { Epsilon = Setting(settings, "epsilon", 0.1) };
            var model = Tables.Train(With(estimator, settings).Start(), train);
            AssertClose(predicted, model.Predict(test));
            Assert.InRange(model.Functions.Vectors.Length, vectors - 3, vectors + 3);
        }
    }

    [LongestFact]
    public void SVC_AnyPartitioning_GivesTheSameBits()
    {
        // The hashes must be the same with AVX-512, with AVX2 and with neither.
        var digits = Tables.Read("digits");
        Assert.Equal("01CE0DAAE2089E50", Bits.HashOfAll(
            digits with { Target = [.. digits.Target.Select(target => target % 2)] },
            new SvcTrainer().Start,
            model => Hash(model.Functions))[..16]);
        Assert.Equal(
            "A69B39E34CED660C",
            Bits.HashOfAll(Tables.Read("wine"), new SvcTrainer { Kernel = KernelKind.Poly }.Start, model => Hash(model.Functions))[..16]);
    }

    [Fact]
    public void SVR_AnyPartitioning_GivesTheSameBits() =>
        Assert.Equal(
            "E06E3471D5CB841F",
            Bits.HashOfAll(Tables.Read("diabetes"), new SvrTrainer { C = 10 }.Start, model => Hash(model.Functions))[..16]);

    [Fact]
    public void SVC_BlockIsLostInAnyRound_GivesTheSameBits()
    {
        var digits = Tables.Read("digits");
        var blocks = Tables.Cut(digits with { Target = [.. digits.Target.Select(target => target % 2)] }, 3);
        var expected = Hash(Tables.Train(new SvcTrainer().Start(), blocks).Functions);

        var step = new SvcTrainer().Start();
        var rounds = 0;
        while (step is Pass<SupportVectorClassifier> pass)
        {
            // A reloaded block is a new object, for which the training has no cached state. Repeating the current round or an earlier one
            // must not change the result.
            var lost = rounds++ % blocks.Length;
            blocks[lost] = blocks[lost] with { };
            var repeated = pass.Compute(blocks[(lost + 1) % blocks.Length]);
            var next = pass.Complete(blocks.Select(pass.Compute).Aggregate((one, other) => one.Merge(other)));
            if (next is Pass<SupportVectorClassifier> later)
                later.Compute(blocks[lost]);
            step = pass.Complete(blocks.Select(pass.Compute).Aggregate((one, other) => one.Merge(other)));
        }
        Assert.True(rounds > 5);
        Assert.Equal(expected, Hash(((Trained<SupportVectorClassifier>)step).Model.Functions));
    }

    [Fact]
    public void SVC_ClassNumberWithoutRows_IsNeverPredicted()
    {
        var (train, test) = Tables.ReadSplit("iris");
        var model = Tables.Train(new SvcTrainer().Start(), train with { Target = [.. train.Target.Select(target => target * 2)] });
        Assert.Equal(Tables.Train(new SvcTrainer().Start(), train).Predict(test).Select(label => label * 2), model.Predict(test));
    }

    [Fact]
    public void Next_AfterTooManyRounds_SaysWhatToChange()
    {
        var change = new SupportChange([], [], [], []);
        var problem = new SupportProblem([], 2) { Changes = [.. Enumerable.Repeat(change, SupportProblem.MaxRounds)] };
        var row = new SupportRow(0, [1], 1, 0, 1, 0, 0);
        var candidates = new SupportCandidates(1, [new SupportCandidate(1, row)], [new SupportCandidate(1, row)], []);
        var failure = Assert.Throws<InvalidOperationException>(() => problem.Next(candidates, new SupportConditions(default, 0, 0.001)));
        Assert.Contains("Standardise the columns", failure.Message);
    }

    [Fact]
    public void Train_BadInput_SaysWhatIsWrong()
    {
        static string Failure(SvcTrainer estimator, FeatureBlock block) =>
            Assert.ThrowsAny<Exception>(() => Tables.Train(estimator.Start(), block)).Message;

        Assert.Contains("Column 0 has no value in row 1", Failure(new SvcTrainer(), new FeatureBlock(0, [[1, double.NaN]], [0, 1])));
        Assert.Contains("at least two", Failure(new SvcTrainer(), new FeatureBlock(0, [[1, 2]], [1, 1])));
        Assert.Contains("class numbers", Failure(new SvcTrainer(), new FeatureBlock(0, [[1, 2]], [0, 0.5])));
        Assert.Contains("Use SVR", Failure(new SvcTrainer(), new FeatureBlock(0, [[1, 2]], [0, 54321])));
        Assert.Contains("C is 0", Failure(new SvcTrainer { C = 0 }, new FeatureBlock(0, [[1, 2]], [0, 1])));
        Assert.Contains("Epsilon is -1", Assert.Throws<InvalidOperationException>(new SvrTrainer { Epsilon = -1 }.Start).Message);

        var model = Tables.Train(new SvcTrainer().Start(), new FeatureBlock(0, [[1, 2]], [0, 1]));
        Assert.Contains(
            "trained on 1 columns", Assert.Throws<ArgumentException>(() => model.Predict(new FeatureBlock(0, [[1], [2]], [0]))).Message);
        Assert.Throws<InvalidCellException>(() => model.Predict(new FeatureBlock(0, [[double.NaN]], [0])));
    }

    // Both solvers stop within 0.001 of the optimum.
    private static void AssertClose(double[] expected, double[] actual)
    {
        Assert.Equal(expected.Length, actual.Length);
        Assert.All(expected.Zip(actual), pair => Assert.Equal(pair.First, pair.Second, 0.005));
    }

    private static SupportVectorTraining<TModel> With<TModel>(SupportVectorTraining<TModel> estimator, JsonElement settings) =>
        estimator with
        {
            C = Setting(settings, "C", 1),
            Kernel = settings.TryGetProperty("kernel", out var kernel)
                ? Enum.Parse<KernelKind>(kernel.GetString()!, ignoreCase: true)
                : KernelKind.Rbf,
            Gamma = settings.TryGetProperty("gamma", out var gamma) ? gamma.GetDouble() : null,
            Degree = (int)Setting(settings, "degree", 3),
            Coef0 = Setting(settings, "coef0", 0),
        };

    private static double Setting(JsonElement settings, string name, double otherwise) =>
        settings.TryGetProperty(name, out var value) ? value.GetDouble() : otherwise;

    private static string Hash(SupportFunctions functions) => Bits.Hash(
        functions.Rows.Select(row => (double)row),
        functions.Terms.SelectMany(terms => terms).Select(term => term.Coefficient),
        functions.Intercepts);
}
