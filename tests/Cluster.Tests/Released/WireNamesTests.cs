namespace Cluster.Tests.Released;

/// <summary>Code may move and be renamed, but older silos and stored data keep finding it.</summary>
public sealed class WireNamesTests
{
    [Fact]
    public void NamesOnTheWireAndInStorage_ThatWereReleased_AreThere() => ReleasedNames.Read("wire.txt").AssertKept(WireNames.All());

    [Fact]
    public void GrainClass_HasAGrainType_SoThatARenameKeepsItsState() =>
        Assert.DoesNotContain(WireNames.GrainClasses, type => !type.IsDefined(typeof(GrainTypeAttribute), inherit: false));
}
