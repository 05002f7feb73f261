using Cluster.Data.Pipelines;
using Cluster.Streams;
using Cluster.Streams.Testing;
using static Cluster.Tests.Streams.SteppedStream;

namespace Cluster.Tests.Streams.Groups;

public sealed class GroupExpiryTests
{
    private static readonly TimeSpan Life = TimeSpan.FromSeconds(16);
    private readonly SimulatedEvents _events = new();
    private readonly List<(string User, int Second)> _visits = [];
    private readonly EventStream<(string User, int Second)> _source;

    public GroupExpiryTests() => _source = _events.Add(_visits);

    [Fact]
    public void Group_WithoutEventTime_ExpiresByTheClock_AlsoAfterARestart()
    {
        var stream = new SteppedStream(_events, Counts(isTimed: false, Life));

        Assert.Equal("a1 b1", After(stream, 0, ("a", 0), ("b", 0)));
        Assert.Equal("a1 b2", After(stream, 16, ("b", 0)));
        stream.Restart();
        Assert.Equal("b2", After(stream, 1));
        stream.Restart();
        Assert.Equal("a1 b2", After(stream, 1, ("a", 0)));
    }

    [Fact]
    public void Group_WithEventTime_IgnoresTheClock_AndCountsLateEvents()
    {
        var stream = new SteppedStream(_events, Counts(isTimed: true, Life));

        Assert.Equal("a2 b1", After(stream, 0, ("a", 0), ("b", 0), ("a", 16), ("b", 17)));
        Assert.Equal("a2 b1 c1", After(stream, 1000, ("c", 0)));
        Assert.Equal("b1 c2", After(stream, 0, ("c", 33)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void NewBuilds_ThatAddAndRemoveExpiry_KeepTheGroups(bool isTimed)
    {
        var stream = new SteppedStream(_events, Counts(isTimed, null));
        After(stream, 0, ("a", 0), ("b", 0));

        Upgrade(Life);
        Assert.Equal("a1 b2", After(stream, 10, ("b", 10)));
        Assert.Equal("b3", After(stream, 10, ("b", 20)));
        Upgrade(null);
        Assert.Equal("b4", After(stream, 80, ("b", 100)));
        Upgrade(Life);
        Assert.Equal("b4 c1", After(stream, 10, ("c", 110)));
        Assert.Equal("c2", After(stream, 10, ("c", 120)));

        void Upgrade(TimeSpan? life)
        {
            stream.Restart(record => record with { IsRebuilt = false }, Counts(isTimed, life));
            After(stream, 0);
        }
    }

    [Fact]
    public void Group_OfAWrongDate_ExpiresAfterARewind()
    {
        var stream = new SteppedStream(_events, Counts(isTimed: true, Life));
        After(stream, 0, ("a", 1_000_000));

        stream.Restart(record => record.RewoundTo(DateTime.UnixEpoch.Ticks));

        Assert.Equal("a1 b1", After(stream, 0, ("b", 10)));
        Assert.Equal("b2", After(stream, 0, ("b", 20)));
    }

    [LongestTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void State_UnderTenMinutesOfNewKeys_StaysFlat(bool isTimed)
    {
        const int keysPerSecond = 5;
        var stream = new SteppedStream(_events, Output(Users(isTimed).CountByKey(Life).Top(1, user => user.Key)));

        for (var second = 0; second < 600; second++)
        {
            _visits.AddRange(Enumerable.Range(0, keysPerSecond).Select(i => ($"{second:000}.{i}", second)));
            stream.Run(1);

            // A group has a count and a time, and at most half of the entries wait to be freed.
            Assert.All(stream.Report.Stages[1..], stage => Assert.InRange(stage.Entries, keysPerSecond, 4 * 20 * keysPerSecond));
        }
    }

    [Fact]
    public void Expiry_WhereItHasNoMeaning_IsRefused()
    {
        Assert.Throws<ArgumentOutOfRangeException>("expireAfter", () => _source.CountByKey(TimeSpan.Zero));
        Assert.Throws<InvalidOperationException>(() => _source.CountByKey().CountByKey(Life));
        Assert.Throws<InvalidOperationException>(() => Users(isTimed: true).TumblingWindow(Life).Distinct().CountByKey(Life));
    }

    private EventStream<string> Users(bool isTimed) =>
        (isTimed ? _source.WithTime(visit => DateTime.UnixEpoch.AddSeconds(visit.Second), TimeSpan.Zero, Idleness.Never) : _source)
            .Select(visit => visit.User);

    private Node Counts(bool isTimed, TimeSpan? life)
    {
        var users = Users(isTimed).GroupBy(user => user);
        return Output((life is null ? users : users.ExpireAfter(life.Value)).Select(g => $"{g.Key}{g.Count()}"));
    }

    /// <summary>Runs two epochs, because the watermark lags the events by one.</summary>
    private string After(SteppedStream stream, int seconds, params (string, int)[] visits)
    {
        _visits.AddRange(visits);
        stream.Run(1, seconds);
        stream.Run(1, 0);
        return string.Join(' ', _events.ResultsOf<string>(0));
    }
}
