namespace Cluster.Learning.Training;

/// <summary>Serializing every pass and result, as between the driver and the silos, must leave the models bit-identical.</summary>
public sealed class PackTests
{
    private static readonly Packer Pack = new(typeof(PackTests).Assembly);

    [Fact]
    public void Trainings_SentAsBytes_GiveTheSameModels()
    {
        var (wine, diabetes) = (Tables.Read("wine"), Tables.Read("diabetes"));
        Compare(wine, new LogisticRegressionTrainer().Start());
        Compare(wine, new LinearSvcTrainer().Start());
        Compare(wine, new SvcTrainer().Start());
        Compare(wine, new ForestClassifierTrainer { NEstimators = 3, RandomState = 1 }.Start());
        Compare(diabetes, new RidgeTrainer().Start());
        Compare(diabetes, new SvrTrainer { C = 10 }.Start());
        Compare(diabetes, new TreeRegressorTrainer { RandomState = 1 }.Start());
        Compare(diabetes, new ScalerTrainer().Start());
        foreach (var strategy in Enum.GetValues<ImputerStrategy>())
            Compare(diabetes, new ImputerTrainer { Strategy = strategy }.Start());
        Compare(new FeatureBlock(0, [[1, 2, 2, 5], [3, 3, 4, 3]], [0, 0, 0, 0]), new OneHotTrainer().Start());
    }

    [Fact]
    public void Histogram_WithSumsOfAnyWidth_KeepsThem()
    {
        long[] edges = [.. Enumerable.Range(0, 64).SelectMany(bit => new[] { 1L << bit, (1L << bit) - 1, -1L << bit, ~(1L << bit) })];
        BinSums[][] features = [.. edges.SelectMany(one => edges.Select(other => new BinSums[] { new(one, 0, one), new(other, 0, 1) }))];

        var read = Pack.FromBytes<BinSums[][]>(Pack.ToBytes(features));

        Assert.True(features.SelectMany(bins => bins).SequenceEqual(read.SelectMany(bins => bins)));
        Assert.InRange(Pack.ToBytes(Enumerable.Repeat(new BinSums(-1000, 3L << 40, 100), 256).ToArray()).Length, 3 * 256, 4 * 256);
    }

    [Fact]
    public void KeptObjects_AreSentOnce_AndMissedWhereTheyWereNot()
    {
        var change = new SupportChange([1], [new double[1000]], [1], [1]);
        var (numbers, silo) = (new KeptNumbers(), new Dictionary<int, object>());
        var first = Pack.ToBytes(new List<SupportChange> { change }, numbers);
        var second = Pack.ToBytes(new List<SupportChange> { change }, numbers, numbers.Count);

        Assert.InRange(second.Length, 1, 100);
        Assert.Throws<NotKeptException>(() => Pack.FromBytes<List<SupportChange>>(second, kept: silo));
        Assert.Same(Pack.FromBytes<List<SupportChange>>(first, kept: silo)[0], Pack.FromBytes<List<SupportChange>>(second, kept: silo)[0]);
    }

    [Fact]
    public void Scores_SentAsBytes_AreTheSame()
    {
        var score = new RegressionScore().Add([1, 2, 4], [1.5, 2, 3]);
        Assert.Equal(score.R2, Pack.FromBytes<RegressionScore>(Pack.ToBytes(score)).R2);
        var matrix = ConfusionMatrix.Of([0, 1, 2, 2], [0, 1, 1, 2], 3);
        Assert.Equal(1, Pack.FromBytes<ConfusionMatrix>(Pack.ToBytes(matrix))[2, 1]);
    }

    [Fact]
    public void Bytes_OfAnotherVersionOrDamaged_AreRefused()
    {
        var bytes = Pack.ToBytes(new LinearModel([1, 2], 3));
        Assert.Throws<OtherVersionException>(() => Pack.FromBytes<LinearModel>([.. bytes[..3], (byte)~bytes[3], .. bytes[4..]]));
        Assert.Throws<InvalidDataException>(() => Pack.FromBytes<LinearModel>(bytes[..^1]));
        Assert.Throws<NotSupportedException>(() => Pack.ToBytes(new Uri("file:///")));
    }

    private static void Compare<TModel>(FeatureBlock table, TrainingStep<TModel> start)
    {
        var expected = Tables.Train(start, table);
        var blocks = Tables.Cut(table, 4);
        var silos = blocks.Select(_ => new Dictionary<Type, object>()).ToArray();
        var kept = blocks.Select(_ => new Dictionary<int, object>()).ToArray();
        var (numbers, known) = (new KeptNumbers(), 0);
        var step = start;
        while (step is Pass<TModel> pass)
        {
            var sent = Pack.ToBytes(pass, numbers, known);
            known = numbers.Count;
            var answers = blocks.Select((block, silo) =>
                Pack.ToBytes(Pack.FromBytes<Pass<TModel>>(sent, type => Local(silos[silo], type), kept[silo]).Compute(block)))
                .ToList();
            step = pass.Complete(answers.Select(answer => Pack.FromBytes<Partial>(answer)).Aggregate((one, other) => one.Merge(other)));
        }
        Assert.Equal(Pack.ToBytes<object>(new Trained<TModel>(expected)), Pack.ToBytes<object>(step));
    }

    private static object Local(Dictionary<Type, object> silo, Type type) =>
        silo.TryGetValue(type, out var known) ? known : silo[type] = Activator.CreateInstance(type)!;
}
