using Cluster.Silo.Transactions.Protocol;
using Cluster.Simulation.Engine;
using Cluster.Transactions.Protocol;

namespace Cluster.Simulation.Transactions;

/// <summary>A simulated silo that hosts participants as their grains would.</summary>
internal sealed class SiloProcess : ISimulatedProcess
{
    private readonly TransactionWorld _world;
    private readonly SimulatedNode _node;
    private readonly Dictionary<string, TransactionParticipant> _participants = [];
    private readonly Dictionary<TransactionParticipant, long> _eTags = [];
    private readonly HashSet<string> _activating = [];

    public SiloProcess(TransactionWorld world, SimulatedNode node)
    {
        (_world, _node) = (world, node);
        Tick();
    }

    public IEnumerable<TransactionParticipant> Participants => _participants.Values.Where(participant => !participant.IsStopped);

    private TimeSpan Now => _node.Clock.Now;

    public void Receive(SimulatedNode from, object message)
    {
        switch (message)
        {
            case RequestMessage request when Find(request.Participant) is { } participant:
                participant.Receive(new Address(from, request.Asker), request.Request, Now);
                Perform(request.Participant, participant);
                break;
            case RequestMessage request when _world.Directory.Current(request.Participant) == _node:
                // The request is dropped, and its sender will retry.
                Activate(request.Participant);
                break;
            case ReplyMessage { Asker: { } asker } reply when Find(asker) is { } participant:
                participant.ReceiveReply(reply.Reply, Now);
                Perform(asker, participant);
                break;
        }
    }

    /// <summary>Activates a participant even if it is still active on another silo. Refreshes it if it is already active here.</summary>
    public void Activate(string name)
    {
        if (Find(name) is { } awake)
        {
            awake.Refresh(Now);
            Perform(name, awake);
            return;
        }

        if (!_activating.Add(name))
            return;
        _world.Store.Read(_node, name, (value, eTag) =>
        {
            var record = _world.Fault.Load((ParticipantRecord?)value ?? ParticipantRecord.Empty).TakeOver(_world.NextOwner());
            _world.Store.Write(
                _node, name, record, eTag, written => Begin(name, record, written), () => Retry(name), () => FindOut(name, record));
        }, () => Retry(name));
    }

    /// <summary>Drops an activation without notice, as when a grain is deactivated.</summary>
    public void Deactivate(string name) => _participants.Remove(name);

    private TransactionParticipant? Find(string name) =>
        _participants.TryGetValue(name, out var participant) && !participant.IsStopped ? participant : null;

    private void Begin(string name, ParticipantRecord record, long eTag)
    {
        _activating.Remove(name);
        _world.Count("activations");
        var participant = new TransactionParticipant(name, record, _world.ParticipantSettings, Now, _world.Fault.Participant);
        _participants[name] = participant;
        _eTags[participant] = eTag;
    }

    private void FindOut(string name, ParticipantRecord mine) => _world.Store.Read(_node, name, (value, eTag) =>
    {
        if (((ParticipantRecord?)value)?.Stamp == mine.Stamp)
            Begin(name, mine, eTag);
        else
            Retry(name);
    }, () => FindOut(name, mine));

    private void Retry(string name)
    {
        _activating.Remove(name);
        _node.After(TimeSpan.FromMilliseconds(5), () =>
        {
            if (_world.Directory.Current(name) == _node)
                Activate(name);
        });
    }

    private void Tick() => _node.After(_world.World.Random.Between(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(8)), () =>
    {
        foreach (var (name, participant) in _participants.ToArray())
        {
            participant.Tick(Now);
            if (participant.TickAt <= Now)
                throw new SimulationFailedException($"{name} has been ticked at {Now} and asks to be ticked at {participant.TickAt}.");
            if (!Perform(name, participant))
                return;
        }

        Tick();
    });

    /// <summary>Executes the participant's effects. Returns false if the silo crashed while doing so.</summary>
    private bool Perform(string name, TransactionParticipant participant)
    {
        foreach (var effect in participant.TakeEffects())
        {
            if (_world.CrashesAt(_node, effect is ReplyEffect { Reply: var reply } ? reply.GetType().Name : effect.GetType().Name))
                return false;
            switch (effect)
            {
                case ReplyEffect { To: Address to } answer:
                    _world.World.Network.Send(_node, to.Node, new ReplyMessage(to.Participant, answer.Reply));
                    break;
                case AskEffect ask:
                    _world.Count("inquiries");
                    _world.World.Network.Send(
                        _node, _world.Directory.Locate(ask.Participant), new RequestMessage(ask.Participant, ask.Request, name));
                    break;
                case NotifyEffect tell:
                    _world.Count("notifications");
                    _world.World.Network.Send(
                        _node, _world.Directory.Locate(tell.Participant), new RequestMessage(tell.Participant, tell.Request, null));
                    break;
                case RecallEffect recall:
                    _world.Count("recalls");
                    _world.World.Network.Send(_node, _world.World.Random.Pick(_world.Sequencers), new RecallMessage(recall.StartedAt));
                    break;
                case SyncEffect sync:
                    Sync(name, participant, sync);
                    break;
                case AbortDecisionEffect abort:
                    _world.Count("decisions in doubt");
                    _world.Decide(_node, abort.Transaction, Decision.Aborted, held =>
                        Continue(name, participant, () => participant.Decided(abort.Session, held, Now)));
                    break;
            }
        }

        return true;
    }

    private void Sync(string name, TransactionParticipant participant, SyncEffect sync)
    {
        if (sync.Expected == sync.Record.Stamp)
        {
            Look();
            return;
        }

        if (_world.Fault.ChecksStamps)
        {
            _world.Store.Write(_node, name, sync.Record, _eTags[participant], Written, Look, () => Report(null));
        }
        else
        {
            _world.Store.Read(
                _node,
                name,
                (_, eTag) => _world.Store.Write(_node, name, sync.Record, eTag, Written, () => Report(null), () => Report(null)),
                () => Report(null));
        }

        void Written(long eTag)
        {
            Advance(eTag);
            Report(sync.Record.Stamp);
        }

        void Look() => _world.Store.Read(_node, name, (value, eTag) =>
        {
            var held = ((ParticipantRecord)value!).Stamp;
            if (held == sync.Record.Stamp)
                Advance(eTag);
            Report(_world.Fault.ChecksStamps ? held : sync.Record.Stamp);
        }, () => Report(null));

        // A response may arrive after the response to a later attempt.
        void Advance(long eTag) => _eTags[participant] = Math.Max(eTag, _eTags[participant]);

        void Report(RecordStamp? held) => Continue(name, participant, () => participant.Synced(sync.Attempt, held, Now));
    }

    private void Continue(string name, TransactionParticipant participant, Action step)
    {
        step();
        Perform(name, participant);
    }
}
