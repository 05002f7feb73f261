using Cluster.Streams.Pipelines;

namespace Cluster.Tests.Platform;

/// <summary>Under Wine, which has no ICU, .NET itself knows only the Windows names.</summary>
public sealed class TimeZoneTests
{
    [Theory]
    [InlineData("Europe/Berlin", 2)]
    [InlineData("W. Europe Standard Time", 2)]
    [InlineData("America/New_York", -4)]
    [InlineData("China Standard Time", 8)]
    public void Zone_ByItsNameOnEitherSystem_IsFound(string name, int hoursInJuly) =>
        Assert.Equal(hoursInJuly, WindowSettings.FindZone(name)!.GetUtcOffset(DateTimeOffset.UnixEpoch.AddMonths(654)).TotalHours);
}
