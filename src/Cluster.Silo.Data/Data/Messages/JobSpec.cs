using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Data;

namespace Cluster.Silo.Data.Messages;

/// <summary>The common form of all job options: a pipeline, or a mapper, a reducer and their settings.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.JobSpec")]
internal sealed record JobSpec : JobOptions
{
    public const string WordCountKind = "WordCount";

    public JobSpec()
    {
    }

    /// <summary>Copies the options that all jobs have.</summary>
    [SetsRequiredMembers]
    public JobSpec(JobOptions options)
        : base(options)
    {
    }

    [Id(0)]
    public string Kind { get; init; } = "";

    [Id(7)]
    public string Mapper { get; init; } = "";

    [Id(8)]
    public string Reducer { get; init; } = "";

    [Id(9)]
    public string? Assembly { get; init; }

    [Id(10)]
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>The written plan of a pipeline. Null for other jobs.</summary>
    [Id(20)]
    public string? Pipeline { get; init; }

    /// <summary>Word counts write words unchanged. Other jobs escape their keys, which may contain TSV delimiters.</summary>
    [JsonIgnore]
    public bool EscapesKeys => Kind != WordCountKind;

    /// <summary>Whether two specs describe the same job. Record equality would compare the collections by reference.</summary>
    public bool SameAs(JobSpec other) =>
        JsonSerializer.SerializeToUtf8Bytes(this).AsSpan().SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(other));
}
