using Cluster.Silo.Registers.Placement;
using Cluster.Silo.Transactions.Hosting;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Simulation.Transactions;

/// <summary>
/// Counts the messages of transfers, with the real coordinators, participants, placement and notice queues, and without faults. Time passes
/// in steps, and all that one process sends another in a step is one message. Calls that Orleans' gateways forward are not counted.
/// </summary>
public sealed class TransferScaleTests(ITestOutputHelper output)
{
    [LongestTheory]
    [InlineData(9, 1.1)]
    [InlineData(25, 1.1)]
    [InlineData(125, 1.4)]
    public void Transfers_OnMoreSilos_TakeAboutAsManyMessages(int silos, double maxGrowth)
    {
        var (small, large) = (new Run(3).Measure(), new Run(silos).Measure());

        output.WriteLine($"messages for each transfer: {small:F3} on 3 silos, {large:F3} on {silos}");
        Assert.InRange(large, 0, small * maxGrowth);
    }

    [LongestFact]
    public void Transfers_OfGrainsPlacedAnywhere_TakeFarMoreMessages() =>
        Assert.True(new Run(25, isAnywhere: true).Measure() > 3 * new Run(25).Measure());

    [LongFact]
    public void Notices_ReachSilosInTurn_AndUrgentOnesAtOnce()
    {
        var queues = new NoticeQueues<int>();
        foreach (var silo in "abcdef")
            queues.Add($"{silo}", 1);
        queues.Prioritize("f");

        Assert.Equal(["a", "b", "f"], queues.TakeRound().Select(queue => queue.Key));
        queues.Add("a", 2);
        Assert.Equal(["c", "d"], queues.TakeRound().Select(queue => queue.Key));
        Assert.Equal(["e", "a"], queues.TakeRound().Select(queue => queue.Key));
        Assert.True(queues.IsEmpty);
    }

    private sealed record Account(TransactionParticipant Participant, string Silo, List<string> Replicas);

    private sealed class Run(int silos, bool isAnywhere = false)
    {
        private const string Client = "client";
        private const int StartsPerSilo = 10;
        private const int Steps = 30;
        private const int WarmUp = 15;

        private static readonly ParticipantSettings Settings = new() { LazyWrite = TimeSpan.Zero };

        private readonly CopysetRing _ring = new(Enumerable.Range(1, silos).Select(number => new ReplicaCandidate($"silo-{number}")));
        private readonly Dictionary<string, Account> _accounts = [];
        private readonly Dictionary<string, NoticeQueues<NotifyEffect>> _notices = [];
        private readonly HashSet<(string From, string To)> _messages = [];
        private readonly Queue<Action> _next = new();
        private TimeSpan _now;
        private int _committed;

        public double Measure()
        {
            var messages = 0;
            foreach (var silo in _ring.Names)
                _notices[silo] = new();
            for (var step = 0; step < Steps; step++, _now += TimeSpan.FromMilliseconds(10))
            {
                if (step == WarmUp)
                    (messages, _committed) = (0, 0);
                for (var due = _next.Count; due > 0; due--)
                    _next.Dequeue()();
                for (var count = 0; count < StartsPerSilo * silos; count++)
                    Begin();
                messages += _messages.Count + (step % 4 == 0 ? SendNotices() : 0);
                _messages.Clear();
            }

            Assert.Equal(StartsPerSilo * silos * (Steps - WarmUp), _committed);
            return (double)messages / _committed;
        }

        private int SendNotices()
        {
            var messages = _notices.Values.SelectMany(queues => queues.TakeRound()).ToList();
            foreach (var tell in messages.SelectMany(message => message.Value))
                _next.Enqueue(() => Do(_accounts[tell.Participant], participant => participant.Receive(this, tell.Request, _now)));
            return messages.Count;
        }

        private void Begin()
        {
            var coordinator = new TransactionCoordinator(new(_now.Ticks, 1, _accounts.Count, 1), DecisionRule.ByVotes, new(), _now);
            coordinator.Operate(Open(), "balance", Access.Write, [1]);
            coordinator.Operate(Open(), "balance", Access.Write, [2]);
            Perform(coordinator);
        }

        private string Open()
        {
            var name = $"account/{_accounts.Count}";
            var replicas = _ring.Choose(ParticipantDirector.ShardOf(name), 3);
            var silo = isAnywhere ? _ring.Names[_accounts.Count % silos] : ParticipantDirector.Choose(name, replicas[0], replicas, silos);
            _accounts[name] = new(new TransactionParticipant(name, ParticipantRecord.Empty.TakeOver(1), Settings, _now), silo, replicas);
            return name;
        }

        private void Perform(TransactionCoordinator coordinator)
        {
            foreach (var effect in coordinator.TakeEffects())
            {
                switch (effect)
                {
                    case SendEffect send:
                        var account = _accounts[send.Participant];
                        _messages.Add((Client, account.Silo));
                        _next.Enqueue(() => Do(account, participant => participant.Receive(coordinator, send.Request, _now)));
                        break;
                    case OperationDoneEffect { Operation: 2 }:
                        coordinator.Commit();
                        Perform(coordinator);
                        break;
                    case OutcomeEffect { Outcome: TransactionOutcome.Committed }:
                        _committed++;
                        break;
                }
            }
        }

        private void Do(Account account, Action<TransactionParticipant> step)
        {
            step(account.Participant);
            foreach (var effect in account.Participant.TakeEffects())
            {
                switch (effect)
                {
                    case ReplyEffect { To: TransactionCoordinator coordinator } reply:
                        _messages.Add((account.Silo, Client));
                        _next.Enqueue(() => coordinator.Receive(reply.Reply));
                        _next.Enqueue(() => Perform(coordinator));
                        break;
                    case SyncEffect sync:
                        foreach (var replica in account.Replicas.Where(replica => replica != account.Silo))
                            _messages.UnionWith([(account.Silo, $"replica on {replica}"), ($"replica on {replica}", account.Silo)]);
                        _next.Enqueue(() => Do(account, participant => participant.Synced(sync.Attempt, sync.Record.Stamp, _now)));
                        break;
                    case NotifyEffect tell when _accounts[tell.Participant].Silo is var silo && silo != account.Silo:
                        _notices[account.Silo].Add(silo, tell);
                        break;
                }
            }
        }
    }
}
