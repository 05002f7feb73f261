namespace Cluster.Tests.Released;

/// <summary>Moving or renaming code must not change the names that older silos and stored data use.</summary>
public sealed class WireNamesTests
{
    [Fact]
    public void NamesOnTheWireAndInStorage_ThatWereReleased_AreThere() => ReleasedNames.Read("wire.txt").AssertKept(WireNames.All());

    [Fact]
    public void GrainClass_HasAGrainType_SoThatARenameKeepsItsState() =>
        Assert.DoesNotContain(WireNames.GrainClasses, type => !type.IsDefined(typeof(GrainTypeAttribute), inherit: false));
}
