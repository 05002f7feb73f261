using System.Text.RegularExpressions;
using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Silo.Locks.Protocol;
using CsCheck;

namespace Cluster.Tests.Locks.Shards;

/// <summary>Compares the queue, lease, session and reclaim behavior of a shard and its clients with a small model.</summary>
public sealed class LockShardModelTests
{
    private static readonly LockTimes Times = new();

    private static readonly Gen<ShardStep[]> Steps = Gen.Frequency(
        (6, Gen.Select(
            Gen.Int[0, 2], Gen.Int[0, 1], Gen.Int[0, 2], (client, name, mode) => new ShardStep(ShardStepKind.Ask, client, name, mode > 0))),
        (4, Of(ShardStepKind.Release)),
        (2, Of(ShardStepKind.Silence)),
        (3, Of(ShardStepKind.Wake)),
        (2, Of(ShardStepKind.Crash)),
        (1, Of(ShardStepKind.HandOver)),
        (2, Of(ShardStepKind.Moment)),
        (1, Of(ShardStepKind.LongWait))).Array[1, 50];

    public static TheoryData<string> Faults => [.. Broken.Keys];

    /// <summary>The planted faults, each with a regular expression for the message of the check that must notice it.</summary>
    private static Dictionary<string, (LockTimes Times, LockRules Rules, string Symptom)> Broken { get; } = new()
    {
        ["the last comes first"] = (Times, new LastFirst(), @"holders of lock \d are \[\d+\], but the model has \[\d+\]"),
        ["readers are let in beside a writer"] = (Times, new AnythingGoes(), @"holders of lock \d are \[\d+ \d+\], but"),
        ["a token is given twice"] = (Times, new TokenTwice(), "came after token"),
        ["a new activation grants at once"] = (Times, new NoRecovery(), "hold at once"),
        ["a new activation does not wait for those who are away"] = (new ShortWait(), LockRules.Standard, "hold at once"),
        ["a lease is taken away early"] = (new EarlyEnd(), LockRules.Standard, @"holders of lock \d are \[\], but the model has \[\d"),
    };

    [LongFact]
    public void Shard_WithItsClients_DoesAsTheModel() =>
        Steps.Sample(steps => ShardRun.Play(steps, Times, LockRules.Standard), iter: SampleSize.Of(2_000), threads: 1, print: Print);

    [LongTheory]
    [MemberData(nameof(Faults))]
    public void Model_HeldAgainstABrokenRule_FindsIt(string fault)
    {
        var (times, rules, symptom) = Broken[fault];
        var random = new PCG(stream: 1, seed: 2);

        var found = Enumerable.Range(0, 2_000).Select(_ => Steps.Generate(random, null, out var _)).FirstOrDefault(Shows);

        Assert.True(found is not null, $"No steps showed '{symptom}'.");
        ShardRun.Play(found, Times, LockRules.Standard);

        bool Shows(ShardStep[] steps) =>
            Record.Exception(() => ShardRun.Play(steps, times, rules)) is { } failure && Regex.IsMatch(failure.Message, symptom);
    }

    private static Gen<ShardStep> Of(ShardStepKind kind) => Gen.Int[0, 20].Select(which => new ShardStep(kind, which, 0, false));

    private static string Print(ShardStep[] steps) => string.Join("; ", steps.AsEnumerable());

    private sealed class LastFirst : LockRules
    {
        public override LockClaim? NextWaiter(LinkedList<LockClaim> waiters) => waiters.Last?.Value;
    }

    private sealed class AnythingGoes : LockRules
    {
        public override bool Admits(LockQueue queue, LockClaim claim) => claim.Terms.Mode == LockMode.Shared || base.Admits(queue, claim);
    }

    private sealed class TokenTwice : LockRules
    {
        public override long Token(LockQueue queue, LockClaim claim, long fresh) => base.Token(queue, claim, fresh | 1);
    }

    private sealed class NoRecovery : LockRules
    {
        public override bool MayGrant(LockQueue queue, int awaited, bool windowOver) => true;
    }

    private sealed class ShortWait : LockTimes
    {
        public override TimeSpan RecoveryWait => TimeSpan.FromMilliseconds(20);
    }

    private sealed class EarlyEnd : LockTimes
    {
        public override TimeSpan LeaseEnd(TimeSpan handledAt) => handledAt + (Lease / 4);
    }
}
