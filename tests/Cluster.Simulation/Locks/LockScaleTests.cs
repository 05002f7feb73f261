using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Silo.Locks.Protocol;

namespace Cluster.Simulation.Locks;

/// <summary>Counts what locks cost on clusters of several sizes, with the real links, shards and spread, and without faults.</summary>
public sealed class LockScaleTests
{
    [LongTheory]
    [InlineData(9)]
    [InlineData(25)]
    [InlineData(125)]
    public void Locks_OnMoreSilos_TakeNoMoreMessages_AndSpreadEvenly(int silos)
    {
        var (small, large) = (new Run().Measure(3), new Run().Measure(silos));

        Assert.InRange(large.Messages, 0, small.Messages * 1.05);
        Assert.InRange(large.BusiestShare, 0, Math.Ceiling((double)LockShards.Count / silos) / LockShards.Count * 1.15);
    }

    [LongTheory]
    [InlineData(3)]
    [InlineData(9)]
    [InlineData(25)]
    [InlineData(125)]
    public void Spread_SiloJoins_MovesFewShardsBeyondItsShare(int silos)
    {
        var moved = Spread(silos).Zip(Spread(silos + 1)).Count(shard => shard.First != shard.Second);

        Assert.InRange(moved, 0, (LockShards.Count / (silos + 1)) + 10);
    }

    private static string[] Spread(int silos) => LockShardSpread.Over(Enumerable.Range(1, silos).Select(number => $"silo-{number}"));

    /// <summary>One client with 100 callers for each silo. In each step, its requests to one silo share a message and an answer.</summary>
    private sealed class Run : IClaimListener
    {
        private const int Steps = 20;

        private readonly List<Claim> _granted = [];

        public (double Messages, double BusiestShare) Measure(int silos)
        {
            var hosts = Spread(silos).Select((silo, shard) => new Host(silo, shard)).ToArray();
            var (claims, messages, served) = (0L, 0, new List<string>());
            for (var step = 0; step < Steps; step++)
            {
                var now = TimeSpan.FromMilliseconds(step);
                while (claims - served.Count < 100 * silos)
                {
                    var terms = new LockTerms($"lock/{++claims}", LockMode.Exclusive);
                    hosts[LockShards.Of(terms.Name)].Link.Acquire(new Claim(claims, terms, this), now);
                }

                messages += 2 * hosts.Where(host => host.TryExchange(now)).DistinctBy(host => host.Silo).Count();
                foreach (var claim in _granted)
                {
                    var host = hosts[LockShards.Of(claim.Terms.Name)];
                    host.Link.Release(claim, lazily: true, now);
                    served.Add(host.Silo);
                }

                _granted.Clear();
            }

            Assert.True(served.Count >= 100 * silos * (Steps - 3), "After the greeting, a lock takes one round trip.");
            return ((double)messages / served.Count, (double)served.CountBy(silo => silo).Max(silo => silo.Value) / served.Count);
        }

        public void Granted(Claim claim) => _granted.Add(claim);

        public void Queued(Claim claim)
        {
        }

        public void Refused(Claim claim, LockReason reason, string? detail) => Assert.Fail($"{claim} was refused: {reason}");

        public void Lost(Claim claim, LockReason reason, string? detail) => Assert.Fail($"{claim} was lost: {reason}");

        public void Contended(Claim claim) => Assert.Fail("No name is used twice.");

        public void MoreTokens(Claim claim, long first, int count) => Assert.Fail("No caller asks for tokens.");
    }

    private sealed class Host : ILockShardHost
    {
        private readonly Queue<Action<TimeSpan>> _due = new();
        private readonly LockShard _shard;

        public Host(string silo, int shard)
        {
            var times = new LockTimes();
            (Silo, Link) = (silo, new LockLink(shard, Guid.AllBitsSet, "client", "client", times, new LockLinkSettings()));
            var record = LockShard.TakeOver(null, Guid.AllBitsSet, times);
            _shard = new LockShard(shard, record, null, times, LockRules.Standard, new LockShardSettings(), this, default, default);
        }

        public string Silo { get; }

        public LockLink Link { get; }

        public bool TryExchange(TimeSpan now)
        {
            if (Link.Take(now, piggyback: true) is not { } request)
                return false;
            _shard.Receive(request, now);
            while (_due.TryDequeue(out var action))
                action(now);
            return true;
        }

        public void Send(string route, LockReply reply) => _due.Enqueue(now => Link.Receive(reply, now));

        public void Check() => _due.Enqueue(now => _shard.Checked(now, now));

        public void Save(LockShardRecord record) => _due.Enqueue(now => _shard.Saved(now, now));

        public void Suspect() => Assert.Fail("No caller waits.");

        public void Retire() => Assert.Fail("The epoch has tokens left.");
    }
}
