using Cluster.Sagas;
using Cluster.Silo.Migrations;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>The durable state of a saga.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaRecord")]
internal sealed record SagaRecord
{
    [Id(0)]
    public required string Kind { get; init; }

    [Id(1)]
    public required int Version { get; init; }

    /// <summary>Distinguishes this saga from an expired one with the same ID. It is part of every step key.</summary>
    [Id(2)]
    public required string Incarnation { get; init; }

    [Id(3)]
    public SagaState State { get; init; }

    [Id(4)]
    public required IReadOnlyList<StepRecord> Steps { get; init; }

    /// <summary>The user's serialized state.</summary>
    [Id(5)]
    public required byte[] Data { get; init; }

    /// <summary>The reason why the saga rolled back or was terminated.</summary>
    [Id(6)]
    public string? Failure { get; init; }

    [Id(7)]
    public required DateTimeOffset StartedAt { get; init; }

    [Id(8)]
    public DateTimeOffset? EndedAt { get; init; }

    [Id(9)]
    public IReadOnlyList<OutboxMessage> Outbox { get; init; } = [];

    [Id(10)]
    public IReadOnlyList<SagaIntervention> Interventions { get; init; } = [];

    [Id(11)]
    public string? TraceParent { get; init; }

    [Id(12)]
    public WriteStamp Stamp { get; init; }

    /// <summary>The finished steps and compensations, in order of completion. See <see cref="SagaRuns"/>.</summary>
    [Id(13)]
    public IReadOnlyList<StepRunRecord> Runs { get; init; } = [];

    [Id(14)]
    public SagaParent? Parent { get; init; }

    /// <summary>Whether the report to the parent is, or was, in the outbox.</summary>
    [Id(15)]
    public bool HasReported { get; init; }

    /// <summary>Where the whole record is, if this one has only the outcome.</summary>
    [Id(16)]
    public string? ArchivePage { get; init; }

    public bool IsFinal => State is SagaState.Completed or SagaState.Compensated or SagaState.Terminated;

    /// <summary>Whether the saga has ended and has no undelivered messages.</summary>
    public bool IsSettled => IsFinal && Outbox.Count == 0;

    /// <summary>The earliest due time of the steps that wait, or null.</summary>
    public DateTimeOffset? DueAt => State == SagaState.Running ? Steps.Where(step => step.IsAsleep).Min(step => step.DueAt) : null;

    /// <summary>Whether the saga has no work until a due time, a signal or a child's report.</summary>
    public bool IsIdle => DueAt is not null && Outbox.Count == 0
        && Steps.All(step => step.State != SagaStepState.Running || step is { IsAsleep: true, DueAt: not null });

    /// <summary>The error for a request that arrives after the saga has ended.</summary>
    public string EndedText => $"The saga has ended: it is {State.ToString().ToLowerInvariant()}.";

    /// <summary>Whether a step needs attention. A step that has not begun matters only while the saga goes forward.</summary>
    public bool IsStuck(StepRecord step) => step.IsStuck && (State == SagaState.Running || step.State != SagaStepState.Waiting);

    /// <summary>The record in its present form. Every reader of a register or an archive page calls this.</summary>
    public SagaRecord Migrated() => this with { Steps = SagaMigration.Apply(Steps, step => step.Name) };

    public SagaEntry EntryOf(string sagaId) => new(sagaId, Kind, Version, State, StartedAt, EndedAt, IsSettled);

    /// <summary>The part of a settled record that stays in its register.</summary>
    public SagaRecord Archived(string page) => new()
    {
        Kind = Kind,
        Version = Version,
        Incarnation = Incarnation,
        State = State,
        Steps = [],
        Data = [],
        StartedAt = StartedAt,
        EndedAt = EndedAt,
        Parent = Parent,
        ArchivePage = page,
    };

    public SagaRecord With(int step, Func<StepRecord, StepRecord> change)
    {
        var steps = Steps.ToArray();
        steps[step] = change(steps[step]);
        return this with { Steps = steps };
    }
}
