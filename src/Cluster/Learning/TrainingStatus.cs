namespace Cluster.Learning;

/// <summary>The status of a current or finished training run.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TrainingStatus")]
internal sealed record TrainingStatus
{
    /// <summary>Gets the unique ID of the run.</summary>
    [Id(0)]
    public required string Id { get; init; }

    /// <summary>Gets the name of the estimator, such as <c>RandomForestClassifier</c>.</summary>
    [Id(1)]
    public required string Estimator { get; init; }

    /// <summary>Gets the paths of the table's files.</summary>
    [Id(2)]
    public required string Table { get; init; }

    /// <summary>Gets the name of the target column.</summary>
    [Id(3)]
    public required string Target { get; init; }

    /// <summary>Gets the time the run started. If the silo that drove it died, this is the time another silo took over.</summary>
    [Id(4)]
    public required DateTimeOffset Started { get; init; }

    /// <summary>Gets the time the run finished, or null while it is running.</summary>
    [Id(5)]
    public DateTimeOffset? Ended { get; init; }

    /// <summary>Gets the reason the run produced no model, or null if it succeeded or is still running.</summary>
    [Id(6)]
    public string? Error { get; init; }

    /// <summary>Gets the most recent rounds, up to 500.</summary>
    [Id(7)]
    public IReadOnlyList<TrainingProgress> Rounds { get; init; } = [];
}
