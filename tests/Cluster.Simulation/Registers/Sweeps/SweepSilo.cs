using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Registers.Repair;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers.Sweeps;

/// <summary>A silo with one shard: its strong replica, the convergent replica over the same registers, and proposers.</summary>
internal sealed class SweepSilo : ISimulatedProcess
{
    private readonly SweepWorld _sweeps;
    private readonly SimulatedNode _node;
    private readonly SimulatedJournal<JournalEntry> _journal;
    private readonly ConvergentReplica<ConvergentState> _weak;
    private readonly Queue<(int Through, Action Send)> _held = new();
    private readonly Dictionary<string, RegisterProposer> _proposers = [];
    private readonly Dictionary<string, WeakVersion> _shown = [];
    private ReplicaConfiguration? _latest;
    private ReplicaConfiguration? _active;
    private StateTransfer? _transfer;

    public SweepSilo(SweepWorld sweeps, SimulatedNode node, SimulatedJournal<JournalEntry> journal)
    {
        (_sweeps, _node, _journal) = (sweeps, node, journal);

        // Recover as if from a snapshot taken while the last entries were being appended.
        var snapshot = new RegisterReplica(journal.Incarnation, journal.Durable).Capture();
        Replica = new RegisterReplica(journal.Incarnation, snapshot.Concat(journal.Durable.TakeLast(World.Random.Next(60))).Select(Stored));
        _weak = new ConvergentReplica<ConvergentState>(node.Name, Replica.Weak, hintLimit: 8);
        journal.Synced = () => node.RunInLife(node.Life, Release);
        Tick();
    }

    public RegisterReplica Replica { get; }

    public bool IsIdle => _proposers.Values.All(proposer => proposer.Active == 0);

    private World World => _sweeps.World;

    private SweepFault Fault => _sweeps.Fault;

    private ReplicaMember Member => new(_node.Name, _journal.Incarnation);

    public void Receive(SimulatedNode from, object message)
    {
        switch (message)
        {
            case ReplicaConfiguration configuration:
                Configure(from, configuration);
                break;
            case CallMessage { Call: var call } asked:
                var isOld = Fault == SweepFault.ServesOldEpochs && call.Request.Epoch < Replica.Epoch;
                var answer = Run(Replica.Handle(isOld ? call.Request with { Epoch = Replica.Epoch } : call.Request));
                Send(from, new AnswerMessage(asked.Proposer, _node.Name, call.Attempt, answer));
                break;
            case AnswerMessage answered when _proposers.Values.FirstOrDefault(known => known.Id == answered.Proposer) is { } proposer:
                proposer.Receive(answered.Replica, answered.Attempt, Spoil(answered.Response));
                Send(proposer);
                break;
            case FetchMessage { Request: var request }:
                var page = Run(Replica.Fetch(request));
                var isSkipped = Fault == SweepFault.SkipsWeakValues && request.WeakOrigin is not null;
                Send(from, new FetchAnswerMessage(_node.Name, request, isSkipped ? page with { Packed = [] } : page));
                break;
            case FetchAnswerMessage fetched when _transfer?.TryAdd(fetched.Replica, fetched.Request, fetched.Response) == true:
                ContinueTransfer();
                break;
            case ConvergentMessage convergent:
                Converge(from, convergent);
                break;
        }

        CheckShown();
    }

    /// <summary>Begins a strong operation, unless this silo knows no active configuration.</summary>
    public void Begin(StrongCall call, byte[]? stored)
    {
        if (_active is null)
            return;
        if (!_proposers.TryGetValue(call.Register, out var proposer))
        {
            // Each proposer has a different clock offset.
            var offset = World.Random.Next(40_000) - 20_000;
            proposer = new RegisterProposer(call.Register, _sweeps.NextNumber(), _active)
            {
                Clock = () => _sweeps.Now + offset,
                OwnReplica = current => Fault == SweepFault.None && current.Members.Contains(Member) ? _node.Name : null,
            };
            _proposers.Add(call.Register, proposer);
        }

        _sweeps.History.Strong.Add(call);
        _ = call.Writes is null ? proposer.Read(Completed) : proposer.Update(Change, Completed);
        Send(proposer);

        RegisterChange Change(Versioned current)
        {
            call.Over = current.Version;
            return new RegisterChange(stored);
        }

        void Completed(RegisterOperation operation)
        {
            if (operation.Result is { } result)
                (call.End, call.Version, call.Seen) = (World.Now, result.Version, SweepHistory.NumberOf(result.Value));
            World.Trace($"{_node.Name}: {call}");
        }
    }

    /// <summary>Performs a weaker write if this silo believes it is a member.</summary>
    public void Write(string register, byte[]? stored)
    {
        if (_latest?.Members.Contains(Member) != true)
            return;
        var key = Replica.Weak.KeyOf(register);
        var known = Replica.Weak[key];
        var over = Fault == SweepFault.WritesBelowOrigin ? known.Value?.Version.Over ?? default : Replica.Weak.Over(known, default);
        var version = new WeakVersion(over, new HybridTime((SweepWorld.Start + World.Now).UtcTicks, 0, _sweeps.NextNumber()));
        var write = new WeakWrite(register, version, SweepHistory.NumberOf(stored), Member, _latest.Epoch);
        _sweeps.History.Weak.Add(write);
        World.Trace($"{write}");
        _weak.Write(key, ConvergentState.Of(new LastWriterWins(version, stored)));

        // A sweep may start before the write reaches the log.
        _node.After(World.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(20)), () =>
        {
            Flush();
            Hold(() => write.IsDurable = true);
        });
    }

    private static JournalEntry Stored(JournalEntry entry)
    {
        var bytes = new ByteWriter();
        var stream = JournalCodec.EncodeRecord(bytes, 0, entry);
        return JournalCodec.DecodeRecord(stream, bytes.Written).Entry;
    }

    private ReplicaResponse Spoil(ReplicaResponse response) => Fault == SweepFault.TrustsAnyFloor && response.State.Current.IsBlank
        ? response with { State = response.State with { Current = response.State.Current with { Author = default } } }
        : response;

    private void Configure(SimulatedNode master, ReplicaConfiguration configuration)
    {
        // A real silo saves the map before its replica acts on it, so it never accepts an older map after a restart.
        if (configuration.Epoch < Replica.Epoch)
            return;
        if (_latest is { } known && (known.Epoch, known.IsActive).CompareTo((configuration.Epoch, configuration.IsActive)) > 0)
            return;
        if (configuration != _latest)
        {
            Run(Replica.Notice(_node.Name, _latest = configuration));
            _weak.Configure(configuration.Members.Select(member => member.Name));
            _active = configuration.IsActive ? configuration : _active;
            foreach (var proposer in _proposers.Values.Where(_ => configuration.IsActive))
            {
                proposer.Configure(configuration);
                Send(proposer);
            }
        }

        if (Replica.CompleteEpoch == configuration.Epoch)
            Send(master, new JoinedMessage(_node.Name, configuration.Epoch));
        else if (_transfer?.Configuration.Epoch != configuration.Epoch)
            Join(configuration);
    }

    private void Join(ReplicaConfiguration configuration)
    {
        if (Fault == SweepFault.SweepsFromQuorum && configuration.SweepBefore is not null)
        {
            var left = World.Random.Pick(configuration.Sources);
            configuration = configuration with { Sources = [.. configuration.Sources.Where(source => source != left)] };
        }

        _transfer = Run(Replica.Join(_node.Name, configuration));
        ContinueTransfer();
    }

    private void ContinueTransfer()
    {
        if (_transfer is not { } transfer)
            return;
        foreach (var (source, request) in transfer.Outstanding.ToList())
            Send(_sweeps.Node(source), new FetchMessage(request));
        if (!transfer.IsComplete)
            return;
        _transfer = null;
        for (var leaf = 0; Fault == SweepFault.KeepsWhatSourcesLack && leaf < MerkleTree.Leaves; leaf++)
            transfer.Merged.AddOwn(leaf);
        Run(Replica.Install(transfer));
        if (Fault == SweepFault.RemovesBeforeActivation)
            Run(Replica.Notice(_node.Name, transfer.Configuration.Activate()));
    }

    private void Converge(SimulatedNode from, ConvergentMessage message)
    {
        if (!Replica.AcceptsFormerMembers && _latest?.Members.Any(member => member.Name == from.Name) != true)
            return;
        var floor = FloorEntry.Of(Replica.Floor);
        Replica.Replay(Fault == SweepFault.MergesBelowFloor ? FloorEntry.None : floor);
        _weak.Receive(from.Name, message);
        Replica.Replay(floor);
        Flush();
    }

    /// <summary>Checks that a member never exposes a value older than a value or deletion that it exposed before.</summary>
    private void CheckShown()
    {
        if (!Replica.IsServing)
        {
            if (Replica.CompleteEpoch == 0)
                _shown.Clear();
            return;
        }

        foreach (var register in SweepWorld.Registers)
        {
            if (Replica.Weak[Replica.Weak.KeyOf(register)].Value is not { } held)
                continue;
            if (held.Version >= _shown.GetValueOrDefault(register))
                _shown[register] = held.Version;
            else if (SweepHistory.NumberOf(held.Value) != 0)
                throw new SimulationFailedException($"{register} returned at {_node.Name}: {held.Version} after {_shown[register]}.");
        }
    }

    private void Flush()
    {
        var (merged, messages) = _weak.Take(withNews: true);
        _journal.Append([.. merged.Select(delta => new MergedEntry(delta.Register, delta.State))]);
        foreach (var (to, message) in messages)
            Send(_sweeps.Node(to), message);
    }

    private T Run<T>(ReplicaResult<T> result)
    {
        _journal.Append([.. result.Entries.Where(entry => Fault != SweepFault.ForgetsFloor || entry is not FloorEntry)]);
        foreach (var entry in result.Entries.Where(entry => entry is not (PromisedEntry or AcceptedEntry)))
        {
            _sweeps.Count(entry);
            World.Trace($"{_node.Name}: {entry}");
        }

        return result.Response;
    }

    private void Send(SimulatedNode to, object message) => Hold(() => World.Network.Send(_node, to, message));

    private void Send(RegisterProposer proposer)
    {
        foreach (var call in proposer.TakeCalls())
            World.Network.Send(_node, _sweeps.Node(call.Replica), new CallMessage(proposer.Id, call));
    }

    private void Hold(Action send)
    {
        _held.Enqueue((_journal.Count, send));
        Release();
    }

    private void Release()
    {
        while (_held.TryPeek(out var first) && first.Through <= _journal.DurableCount)
            _held.Dequeue().Send();
    }

    private void Tick() => _node.After(World.Random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(50)), () =>
    {
        foreach (var proposer in _proposers.Values)
        {
            proposer.Resend();
            Send(proposer);
        }

        ContinueTransfer();
        _weak.Tick(_latest is null ? null : World.Random.Pick(_latest.Members).Name);
        Flush();
        Tick();
    });
}
