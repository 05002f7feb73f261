using Cluster.Silo.Sagas.Protocol;

namespace Cluster.Tests.Sagas;

public sealed class StateDeltaTests
{
    [Theory]
    [InlineData("""{"a":1,"b":[],"c":null}""", """{"a":1,"b":["x"],"c":"<é>"}""", """{"b":["x"],"c":"<é>"}""")]
    [InlineData("""{"a":1}""", """{"a":1,"new":{"deep":true}}""", """{"new":{"deep":true}}""")]
    [InlineData("""{"a":1,"gone":2}""", """{"a":1}""", """{"gone":null}""")]
    [InlineData("\"one\"", "\"two\"", "\"two\"")]
    [InlineData("[1,2]", "[1,2,3]", "[1,2,3]")]
    public void Delta_OfTwoStates_IsReversible_AndReportsTheChanges(string before, string after, string result)
    {
        var delta = StateDelta.Between(before, after)!;

        Assert.Equal(before, delta.Undo(after));
        Assert.Equal(result, delta.Result(after));
    }

    [Fact]
    public void Delta_OfEqualStates_IsNone() => Assert.Null(StateDelta.Between("""{"a":1,"b":2}""", """{"b":2,"a":1}"""));
}
