using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Declared;
using Cluster.Transactions.Running;
using Cluster.Transactions.Watching;
using Microsoft.Extensions.Options;
using Orleans.Serialization;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>Holds the services that a silo's sequencers share, and routes responses to the sequencers.</summary>
internal sealed class SequencerServices
{
    private readonly Lock _gate = new();
    private readonly Lazy<TransactionRunner> _runner;
    private readonly DateTimeOffset _startedAt;
    private readonly long _began;

    // Coordinator IDs are random, and a silo has few sequencers, so a linear search is enough.
    private volatile SequencerHost[] _sequencers = [];

    public SequencerServices(
        ILocalSiloDetails silo, PeerSender peers, Lazy<TransactionRunner> runner, Serializer serializer, TimeProvider time,
        TransactionJournal journal, IOptions<ClusterTransactionsOptions> options)
    {
        (Silo, Peers, _runner, Serializer, Time) = (silo.Name, peers, runner, serializer, time);
        (_startedAt, _began) = (time.GetUtcNow(), time.GetTimestamp());
        (RememberFor, MayBorrow) = (options.Value.RememberDeclaredFor, options.Value.BorrowStates);
        Watch = options.Value.Journal > 0 ? new Watching.BatchWatch(journal, time) : null;
    }

    public string Silo { get; }

    public Serializer Serializer { get; }

    public TimeProvider Time { get; }

    public PeerSender Peers { get; }

    public bool MayBorrow { get; }

    public TimeSpan RememberFor { get; }

    /// <summary>Records batches for diagnostics. Null if the journal is disabled.</summary>
    public IBatchWatch? Watch { get; }

    /// <summary>A monotonic clock: the wall-clock time when this service was created, plus the time elapsed since.</summary>
    public TimeSpan Now => TimeSpan.FromTicks(_startedAt.UtcTicks) + Time.GetElapsedTime(_began);

    public void Add(SequencerHost sequencer)
    {
        _runner.Value.Messenger.DispatchToSequencers = Receive;
        lock (_gate)
            _sequencers = [.. _sequencers, sequencer];
    }

    public void Remove(SequencerHost sequencer)
    {
        lock (_gate)
            _sequencers = [.. _sequencers.Where(other => other != sequencer)];
    }

    /// <summary>Sends a process the results of its transactions.</summary>
    public void Answer(string route, DeclaredAnswer[] answers)
    {
        if (route == _runner.Value.Messenger.Route)
            _ = _runner.Value.Messenger.AnswerAsync(answers);
        else
            Peers.ObserverAt(route).AnswerAsync(answers).Ignore();
    }

    /// <returns>
    /// The responses that are not addressed to a sequencer. These include responses to a local participant's inquiries about a sequencer's
    /// transaction.
    /// </returns>
    private IReadOnlyList<ParticipantAnswer> Receive(IReadOnlyList<ParticipantAnswer> answers)
    {
        var left = answers;
        foreach (var sequencer in _sequencers)
        {
            if (left.Count == 0)
                break;
            var received = left.Where(answer => IsTo(sequencer, answer)).ToList();
            if (received.Count == 0)
                continue;
            if (received.Count < left.Count)
                left = [.. left.Where(answer => !IsTo(sequencer, answer))];
            else
                left = [];
            sequencer.Receive(received);
        }

        return left;
    }

    private static bool IsTo(SequencerHost sequencer, ParticipantAnswer answer) =>
        answer.Asker is null && answer.Transaction.Coordinator == sequencer.Id;
}
