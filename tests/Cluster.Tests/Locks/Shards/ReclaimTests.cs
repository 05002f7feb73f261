using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Silo.Locks.Protocol;

namespace Cluster.Tests.Locks.Shards;

public sealed class ReclaimTests
{
    private readonly ShardRun _run = new(new LockTimes(), LockRules.Standard);
    private long _claims;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Tokens_RequestedWhileTheShardMoves_ArriveOnce(bool crashes)
    {
        var claim = Acquire(0, "0");

        _run[0].Link.AskForTokens(claim, 100, _run.Now);
        Do(crashes ? ShardStepKind.Crash : ShardStepKind.HandOver);
        Do(ShardStepKind.LongWait);
        var afterFirstMove = _run[0].ExtraTokens;
        Do(ShardStepKind.Crash);
        Do(ShardStepKind.LongWait);

        Assert.Equal((ClaimState.Held, 100, 100), (claim.State, afterFirstMove, _run[0].ExtraTokens));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    public void BrokenLock_WhoseBreakLeftTheAuditTrail_GoesToTheNewerToken(int first, int second)
    {
        var older = Acquire(0, "0");
        Do(ShardStepKind.Silence, 0);
        Break(older);
        var newer = Acquire(1, "0");
        for (var i = 0; i < new LockShardSettings().BreaksKept; i++)
            Break(Acquire(2, "1"));

        Do(ShardStepKind.Silence, 1);
        Do(ShardStepKind.Crash);
        Assert.Equal((ClaimState.Held, ClaimState.Held), (older.State, newer.State));
        foreach (var client in new[] { first, second })
        {
            // A request makes the client check in before its next heartbeat is due.
            Do(ShardStepKind.Wake, client);
            Acquire(client, "1");
        }

        Do(ShardStepKind.Moment);

        Assert.Equal((ClaimState.Ended, ClaimState.Held), (older.State, newer.State));
        Assert.Equal(newer.Token, Assert.Single(_run.Shard.Locks().Single(queue => queue.Key.Name == "0").Holders).Token);
    }

    private Claim Acquire(int client, string name)
    {
        var claim = new Claim(++_claims, new LockTerms(name, LockMode.Exclusive), _run[client]);
        _run[client].Link.Acquire(claim, _run.Now);
        Do(ShardStepKind.Moment);
        return claim;
    }

    private void Break(Claim claim) =>
        Assert.NotNull(_run.Shard.Break(claim.Terms.Key, "operator", "test", DateTimeOffset.UnixEpoch, _ => { }, _run.Now));

    private void Do(ShardStepKind kind, int client = 0) => _run.Do(new ShardStep(kind, client, 0, true));
}
