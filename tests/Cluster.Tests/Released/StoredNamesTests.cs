namespace Cluster.Tests.Released;

/// <summary>Moving or renaming code must not change the names that stored data uses.</summary>
public sealed class StoredNamesTests
{
    [Fact]
    public void NamesInStorage_ThatWereReleased_AreThere() => ReleasedNames.Read("stored-names.txt").AssertKept(StoredNames.All());

    [Fact]
    public void GrainClass_HasAGrainType_SoThatARenameKeepsItsState() =>
        Assert.DoesNotContain(StoredNames.GrainClasses, type => !type.IsDefined(typeof(GrainTypeAttribute), inherit: false));
}
