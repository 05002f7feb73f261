namespace Cluster.Learning.Training;

public sealed class BitsTests
{
    [Fact]
    public void HashOfAll_TrainingThatAddsDoubles_FailsTheCheck() =>
        Assert.ThrowsAny<Xunit.Sdk.XunitException>(
            () => Bits.HashOfAll(Tables.Read("diabetes"), () => new SumPass(), sum => Bits.Hash([sum])));

    private sealed record SumPass : Pass<double, Sum>
    {
        protected override Sum ComputeBlock(FeatureBlock block) => new(block.Columns[0].Sum());

        protected override TrainingStep<double> Next(Sum merged) => new Trained<double>(merged.Value);
    }

    private sealed record Sum(double Value) : Partial
    {
        public override Partial Merge(Partial other) => new Sum(Value + ((Sum)other).Value);
    }
}
