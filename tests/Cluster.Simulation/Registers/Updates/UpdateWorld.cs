using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Registers.Updating;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers.Updates;

internal enum UpdateFault
{
    None,

    /// <summary>A write of several updates uses only one version.</summary>
    SkipsNoVersions,

    /// <summary>A silo accepts several updates although the next version jumps.</summary>
    CombinesOverAJump,

    /// <summary>A silo does not compare the remembered value.</summary>
    ComparesOnlyVersions,

    /// <summary>A client takes its remembered value for the response to a read.</summary>
    ReadsWhatItRemembers,
}

/// <summary>
/// Clients run batches of updates against a linearizable register, which is also deleted, swept and wiped. Each value is unique.
/// </summary>
internal sealed class UpdateWorld(World world, UpdateFault fault)
{
    /// <summary>The register's contents in order, including those within a combined write.</summary>
    private readonly List<Content> _history = [new(RegisterVersion.None, 0)];
    private readonly Dictionary<long, Content> _madeFrom = [];
    private readonly Client[] _clients = [new(), new(), new()];
    private SeedSummary _summary = new();
    private long _origin;
    private long _values;

    private bool CanBeWiped => _history[^1].Value != 0 && Array.TrueForAll(_clients, client => client.Batch is null);

    private RegisterVersion Next => _history[^1].Version is var version && version.Time < _origin
        ? new(_origin, 0, version.Step + 1)
        : version with { Step = version.Step + 1 };

    public SeedSummary Run()
    {
        for (var step = 0; step < 200; step++)
        {
            if (world.Random.Chance(0.04))
                _origin++;
            else if (world.Random.Chance(0.02))
                _history.Add(new(Next, 0));
            else if (world.Random.Chance(0.1) && CanBeWiped)
                Wipe();
            else
                Advance(world.Random.Pick(_clients));
        }

        return _summary;
    }

    private static long NumberOf(byte[]? value) => value is null ? 0 : BitConverter.ToInt64(value);

    private void Count(string what) => _summary = _summary.With(what, 1);

    /// <summary>Replaces the cluster with another, whose register has the same version by chance.</summary>
    private void Wipe()
    {
        _history.Add(_history[^1] with { Value = ++_values });
        Count("wipes");
    }

    private void Advance(Client client)
    {
        if (client.Batch is null)
        {
            client.Calls = [.. Enumerable.Range(0, world.Random.Next(5) + 1).Select(_ => NewCall())];
            client.Batch = new(client.Calls.Select(call => call.Update), client.Remembered);
            client.Write = client.Batch.Plan();
            return;
        }

        var reply = client.Write is { } write ? CompareAndSet(write) : Read(client);
        client.Remembered = reply.Kind == RegisterReplyKind.Done ? reply with { Value = client.Write?.Value ?? reply.Value } : reply;
        client.Remembered = client.Remembered.Value is null ? null : client.Remembered;
        client.Batch.Receive(reply);
        client.Write = client.Batch.Plan();
        if (!client.Batch.IsOver)
            return;

        client.Batch = null;
        Array.ForEach(client.Calls, Check);
    }

    private Call NewCall()
    {
        var (call, isPicky) = (new Call(_history.Count - 1), world.Random.Chance(0.3));
        call.Update = new(
            current =>
            {
                call.Seen = new(current.Version, NumberOf(current.Value));
                if (isPicky && call.Seen.Value % 2 == 1)
                    throw new InvalidOperationException("The function refuses this value.");

                _madeFrom[call.Made = ++_values] = call.Seen;
                return BitConverter.GetBytes(call.Made);
            },
            CancellationToken.None);
        return call;
    }

    private RegisterReply Read(Client client) => fault == UpdateFault.ReadsWhatItRemembers && client.Remembered is { } remembered
        ? remembered
        : ReplyOf(RegisterReplyKind.Done);

    private RegisterReply ReplyOf(RegisterReplyKind kind) =>
        new(kind, _history[^1].Version, _history[^1].Value is not 0 and var value ? BitConverter.GetBytes(value) : null);

    private RegisterReply CompareAndSet(CombinedWrite write)
    {
        var current = _history[^1];
        var hasVersion = current.Value == 0 ? write.Expected == RegisterVersion.None : write.Expected == current.Version;
        var comparesValue = write.ExpectedValue is not null && fault != UpdateFault.ComparesOnlyVersions;
        if (!hasVersion || (comparesValue && NumberOf(write.ExpectedValue) != current.Value))
            return ReplyOf(RegisterReplyKind.Mismatch);

        var jumps = write.SkippedVersions > 0 && Next.Time != current.Version.Time;
        if (jumps && fault != UpdateFault.CombinesOverAJump)
        {
            Count("refused for a jump");
            return ReplyOf(RegisterReplyKind.Mismatch);
        }

        var values = new Stack<long>([NumberOf(write.Value)]);
        while (fault != UpdateFault.SkipsNoVersions && values.Count <= write.SkippedVersions)
            values.Push(_madeFrom[values.Peek()].Value);

        Count(values.Count > 1 ? "combined" : "alone");
        foreach (var value in values)
            _history.Add(new(Next, value));

        return new(RegisterReplyKind.Done, _history[^1].Version);
    }

    /// <summary>During the call, the register held what the function last saw, and right after that what it returned.</summary>
    private void Check(Call call)
    {
        var during = _history[call.Began..];
        var outcome = call.Update.Task;
        if (outcome.Exception is not null)
        {
            Count("exceptions");
            if (!during.Contains(call.Seen))
                throw new SimulationFailedException($"A function threw over {call.Seen}, which the register never held during the call.");

            return;
        }

        // An update of an absent register succeeds whichever deletion it has seen.
        var made = new Content(outcome.Result.Version, call.Made);
        var before = during.ElementAtOrDefault(during.IndexOf(made) - 1);
        if (before != call.Seen && (before?.Value, call.Seen.Value) != (0, 0))
            throw new SimulationFailedException($"The register never held {made} right after {call.Seen}.");
    }

    /// <summary>A value of 0 is an absent register.</summary>
    private sealed record Content(RegisterVersion Version, long Value);

    private sealed record Call(int Began)
    {
        public QueuedUpdate Update { get; set; } = null!;

        public Content Seen { get; set; } = null!;

        public long Made { get; set; }
    }

    private sealed class Client
    {
        public UpdateBatch? Batch { get; set; }

        public Call[] Calls { get; set; } = [];

        public CombinedWrite? Write { get; set; }

        public RegisterReply? Remembered { get; set; }
    }
}
