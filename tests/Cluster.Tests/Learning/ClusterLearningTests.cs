using Cluster.Learning;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class ClusterLearningTests(SharedLearningCluster shared)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterLearning Learning => shared.Cluster.Client.Learning;

    [Fact]
    public async Task Table_ReportsItsColumns()
    {
        var table = await Learning.ReadAsync(LearningCluster.File("penguins.csv"), cancellationToken: Token);

        Assert.Equal(344, table.Rows);
        Assert.Equal(
            ["species: 3 categories", "island: 3 categories", "bill_length_mm: number, 2 missing"],
            table.Schema.ToString().Split(Environment.NewLine).Take(3));
        Assert.Equal(["Adelie", "Chinstrap", "Gentoo"], table.Schema.Columns[0].Categories);
    }

    [Fact]
    public async Task Predictions_AreInTheOrderOfScikitLearnsRows_AndFitOtherTables()
    {
        var table = await Learning.ReadAsync(LearningCluster.File("iris.csv"), cancellationToken: Token);
        var (train, test) = table.TrainTestSplit(0.2, 42);
        var model = await new DecisionTreeClassifier { RandomState = 42 }.FitAsync(train, "target", cancellationToken: Token);

        // The first labels of train_test_split(test_size=0.2, random_state=42). The tree predicts all of them correctly.
        Assert.Equal(["1", "0", "2", "1", "1", "0", "1", "2", "1", "1"], (await model.PredictAsync(test, Token)).Take(10));

        using var folder = new TemporaryFolder();
        var other = Path.Combine(folder.Path, "other.csv");
        await File.WriteAllTextAsync(
            other, "petal_width_(cm);petal_length_(cm);sepal_width_(cm);sepal_length_(cm)\n0,2;1,4;3,5;5,1\n2,1;5,8;3,0;7,1\n", Token);
        Assert.Equal(["0", "2"], await model.PredictAsync(await Learning.ReadAsync(other, cancellationToken: Token), Token));
    }

    [Fact]
    public async Task Fit_WhatDoesNotFit_SaysWhatHelps()
    {
        var table = await Learning.ReadAsync(LearningCluster.File("penguins.csv"), cancellationToken: Token);

        Assert.Contains("Put a OneHotEncoder into the pipeline", await FailureAsync(new SVC()));
        Assert.Contains("'bill_length_mm' has no value in line 5 of ", await FailureAsync(new Pipeline(new OneHotEncoder(), new SVC())));
        Assert.Contains("Use a classifier", await FailureAsync(new Ridge()));
        Assert.Contains(
            "MinSamplesSplit is 1",
            await FailureAsync(new Pipeline(new SimpleImputer(), new OneHotEncoder(), new DecisionTreeClassifier { MinSamplesSplit = 1 })));

        async Task<string> FailureAsync(Estimator estimator) =>
            (await Assert.ThrowsAsync<LearningFailedException>(() => estimator.FitAsync(table, "species", cancellationToken: Token)))
                .Message;
    }

    [Fact]
    public async Task Cancelling_EndsTheTrainingOnItsSilo()
    {
        var table = await Learning.ReadAsync(LearningCluster.File("digits.csv"), cancellationToken: Token);
        using var cancelling = CancellationTokenSource.CreateLinkedTokenSource(Token);
        // Hours of work: a million trees.
        var training = new RandomForestClassifier { NEstimators = 1_000_000 }
            .FitAsync(table, "target", cancellationToken: cancelling.Token);
        while (shared.Cluster.Driver is null)
            await Task.Delay(20, Token);

        await cancelling.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => training);
        while (shared.Cluster.Driver is not null)
            await Task.Delay(20, Token);
    }

    [LongestFact]
    public async Task Table_LargerThanMemory_GivesTheSameBits()
    {
        // 19 MB as numbers, and as much again when they are scaled.
        using var folder = new TemporaryFolder();
        var random = new Random(1);
        await File.WriteAllLinesAsync(
            folder.File("large.csv"),
            Enumerable.Range(0, 240_000)
                .Select(row => $"{row % 2},{string.Join(',', Enumerable.Range(0, 9).Select(_ => random.Next(99) + (row % 2)))}"),
            Token);
        await using var small = await LearningCluster.StartAsync(
            1, silo => silo.AddClusterLearning(options => options.MemoryBytes = 16 << 20));

        Assert.Equal(await FitAsync(Learning), await FitAsync(small.Client.Learning));

        async Task<byte[]> FitAsync(ClusterLearning learning) =>
            (await new Pipeline(new StandardScaler(), new LogisticRegression())
                .FitAsync(await learning.ReadAsync(folder.File("large.csv"), null, Token), "1", null, Token))
                .Bytes;
    }

    [Fact]
    public async Task Files_OfOneTable_AreReadTogether()
    {
        using var folder = new TemporaryFolder();
        var lines = await File.ReadAllLinesAsync(LearningCluster.File("iris.csv"), Token);
        await File.WriteAllLinesAsync(Path.Combine(folder.Path, "a.csv"), lines[..80], Token);
        await File.WriteAllLinesAsync(Path.Combine(folder.Path, "b.csv"), [lines[0], .. lines[80..]], Token);

        var whole = await new LinearRegression().FitAsync(
            await Learning.ReadAsync(LearningCluster.File("iris.csv"), cancellationToken: Token), "target", cancellationToken: Token);
        var parts = await new LinearRegression()
            .FitAsync(await Learning.ReadAsync(folder.Path, cancellationToken: Token), "target", cancellationToken: Token);

        Assert.Equal(whole.Report.Coefficients[0], parts.Report.Coefficients[0]);

        await File.WriteAllLinesAsync(Path.Combine(folder.Path, "c.csv"), [$"town,{lines[0]}", $"Oslo,{lines[1]}"], Token);
        var wider = await Learning.ReadAsync(folder.Path, cancellationToken: Token);
        Assert.Equal((151, "town", 150), (wider.Rows, wider.Schema.Columns[0].Name, wider.Schema.Columns[0].Missing));

        await File.WriteAllTextAsync(Path.Combine(folder.Path, "c.csv"), "x,y\n1,2\n", Token);
        Assert.Contains(
            "has other columns than",
            (await Assert.ThrowsAsync<LearningFailedException>(() => Learning.ReadAsync(folder.Path, cancellationToken: Token))).Message);
    }
}

[CollectionDefinition(nameof(SharedLearningCluster))]
public sealed class SharedLearningClusterCollection : ICollectionFixture<SharedLearningCluster>;
