using Cluster.Schedules;
using Cluster.Silo.Schedules;

namespace Cluster.Tests.Schedules;

public sealed class CronDialectsTests
{
    /// <summary>Each suggestion is followed by its next day, asked on Tuesday, 5 January 2027.</summary>
    [Theory]
    [InlineData("0 9 13 * MON", "0 9 13 * * = 01-13", "0 9 * * MON = 01-11", "0 0 9 13 * MON = 09-13")]
    [InlineData("0 0 9 ? * 2", "0 0 9 ? * MON = 01-11", "0 0 9 ? * TUE = 01-12")]
    [InlineData("0 0 9 ? * 6#3", "0 0 9 ? * FRI#3 = 01-15", "0 0 9 ? * SAT#3 = 01-16")]
    [InlineData("0 0 9 ? * 6L", "0 0 9 ? * FRIL = 01-29", "0 0 9 ? * SATL = 01-30")]
    [InlineData("0 0 9 ? * 1,6-7", "0 0 9 ? * SUN,FRI-SAT = 01-08", "0 0 9 ? * MON,SAT-SUN = 01-09")]
    [InlineData("0 0 9 ? * 2/6", "0 0 9 ? * MON-SAT/6 = 01-11", "0 0 9 ? * TUE/6 = 01-12")]
    public void AmbiguousExpression_GetsASpellingForEachMeaning(string cron, params string[] expected)
    {
        var now = new DateTimeOffset(2027, 1, 5, 10, 31, 0, TimeSpan.Zero);

        var spellings = CronDialects.FindAmbiguity(cron)!.Split('\'').Where((_, index) => index % 2 == 1).Skip(1).ToList();

        Assert.Equal(expected, spellings.Select(one => $"{one} = {Ticks.Of(new ScheduleDefinition("job", one)).After(now):MM-dd}"));
        Assert.All(spellings, spelling => Assert.Null(CronDialects.FindAmbiguity(spelling)));
    }

    [Theory]
    [InlineData("@weekly")]
    [InlineData("0 9 * * 1-5")]
    [InlineData("0 0 9 * * 1-5")]
    [InlineData("0 0 9 1 * ?")]
    [InlineData("0 0 9 ? * 0")]
    [InlineData("0 0 9 ? * */2")]
    public void Expression_WithOneMeaning_Passes(string cron) => Assert.Null(CronDialects.FindAmbiguity(cron));
}
