using System.Text.Json.Serialization;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

internal enum StreamPhase
{
    Running,
    Stopped,
    Failed,
}

/// <summary>
/// The durable state of a stream's driver. Writing it with a new epoch atomically commits that epoch's source positions, state and
/// unpublished results.
/// </summary>
internal sealed record StreamRecord
{
    public const string StateEnding = ".state";
    public const string ResultsEnding = ".results";
    private const int MaxSkipped = 1000;

    public StreamPhase Phase { get; init; }

    /// <summary>The reason for the last failure, or null.</summary>
    public string? Error { get; init; }

    /// <summary>The event that caused <see cref="Error"/>, if any.</summary>
    public HeldEvent? Held { get; init; }

    /// <summary>The ids of the last events that were skipped.</summary>
    public string[] Skipped { get; init; } = [];

    /// <summary>The ID of the last restore that the stream has gone on from, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Restore { get; init; }

    /// <summary>The number of failed runs since the stream last made sufficient progress.</summary>
    public int Failures { get; init; }

    /// <summary>The number of runs that have lost a silo to a crash since the stream last made progress.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Crashes { get; init; }

    /// <summary>Incremented whenever the silos restart from the last committed epoch. 0 before the first run.</summary>
    public long Run { get; init; }

    /// <summary>The silos of the run.</summary>
    public string[] Silos { get; init; } = [];

    /// <summary>The last committed epoch.</summary>
    public long Epoch { get; init; }

    /// <summary>Windows that end here or before have closed.</summary>
    public long Watermark { get; init; }

    /// <summary>The watermarks of individual operators by slot, which can be ahead of the common one.</summary>
    public Dictionary<int, long>? SlotWatermarks { get; init; }

    /// <summary>The watermarks before a rewind. Until the next full snapshot, the stored state contains windows that they closed.</summary>
    public Watermarks? Rewound { get; init; }

    /// <summary>Whether this build computed the groups that aggregate running groups. If not, the next epoch rebuilds them.</summary>
    public bool IsRebuilt { get; init; }

    /// <summary>Whether the stream has yet to publish an epoch by which it has read all its sources to their ends.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsFilling { get; init; }

    [JsonIgnore]
    public Watermarks Watermarks => new(Watermark, SlotWatermarks);

    /// <summary>The read position of each source part.</summary>
    public IReadOnlyDictionary<string, PartPosition> Parts { get; init; } = new Dictionary<string, PartPosition>();

    /// <summary>The location of the stored state.</summary>
    public StoredGroups[] State { get; init; } = [];

    /// <summary>The documents with the epoch's results.</summary>
    public IReadOnlyList<string> Results { get; init; } = [];

    /// <summary>The epoch's results that their sinks refused, and that are set aside.</summary>
    public RefusedResult[] Refused { get; init; } = [];

    /// <summary>Whether the epoch has set anything aside.</summary>
    public bool HasLetters { get; init; }

    public long Events { get; init; }

    public long Late { get; init; }

    /// <summary>The events that contributed to no result. Release 0.2.0 stored only <see cref="Late"/>, which may be larger.</summary>
    public EventCounts Counts { get; init; }

    /// <summary>The documents that this record references.</summary>
    [JsonIgnore]
    public IEnumerable<string> Documents => State.SelectMany(stored => stored.Documents).Concat(Results);

    /// <summary>The documents that the run's silos may have written for an uncommitted epoch.</summary>
    [JsonIgnore]
    public IEnumerable<string> Abandoned =>
        Enumerable.Range(0, Silos.Length).Select(DocumentOf).SelectMany(name => new[] { $"{name}{StateEnding}", $"{name}{ResultsEnding}" });

    /// <summary>The name prefix of a silo's next documents.</summary>
    public string DocumentOf(int silo) => $"{Run}.{Epoch + 1}.{silo}";

    /// <summary>The record after an epoch that all silos have reported.</summary>
    /// <param name="epoch">The epoch.</param>
    /// <param name="watermarks">The watermarks that it ended with.</param>
    /// <param name="owners">The index of the owning silo for each key group.</param>
    /// <param name="reports">The reports in the order of the silos.</param>
    public StreamRecord With(long epoch, Watermarks watermarks, IReadOnlyList<int> owners, IReadOnlyList<EpochReport> reports)
    {
        var parts = Parts;
        if (reports.Any(report => report.Parts.Count > 0))
        {
            var changed = new Dictionary<string, PartPosition>(Parts);
            foreach (var (key, position) in reports.SelectMany(report => report.Parts))
                changed[key] = position;

            parts = changed;
        }

        return this with
        {
            Epoch = epoch,
            Watermark = watermarks.All,
            SlotWatermarks = watermarks.Slots,
            Rewound = null,
            IsRebuilt = true,
            Held = null,
            Parts = parts,
            State = [.. reports.Select((report, i) => StateOf(i, owners, report))],
            Results = [.. reports.Select(report => report.Results).OfType<string>()],
            Events = Events + reports.Sum(report => report.Events),
            Late = Late + reports.Sum(report => report.Counts.Late),
            Counts = reports.Aggregate(Counts, (counts, report) => counts + report.Counts),
            Refused = [],
            HasLetters = reports.Any(report => report.Counts.SetAside > 0),
        };
    }

    /// <summary>The record after a sink has refused some of the epoch's results.</summary>
    public StreamRecord With(Refusal refusal) => this with
    {
        Refused = [.. Refused, .. refusal.Results],
        HasLetters = true,
        Counts = Counts + new EventCounts { SetAside = refusal.Results.Length, LastSetAside = BadEvents.Shorten(refusal.Last) },
    };

    /// <summary>Returns a record in which the event is marked to be set aside.</summary>
    public StreamRecord Skipping(HeldEvent held) =>
        this with { Skipped = [.. Skipped.TakeLast(MaxSkipped - 1), held.Id], Held = null, Error = null, Failures = 0 };

    /// <summary>Returns a record whose watermarks and clocks are capped at the given time.</summary>
    public StreamRecord RewoundTo(long time) => this with
    {
        Rewound = Rewound ?? Watermarks,
        Watermark = Math.Min(Watermark, time),
        SlotWatermarks = SlotWatermarks?.ToDictionary(slot => slot.Key, slot => Math.Min(slot.Value, time)),
        Parts = Parts.ToDictionary(
            part => part.Key, part => part.Value with { Clock = part.Value.Clock > time ? time : part.Value.Clock, Clocks = null }),
    };

    private StoredGroups StateOf(int silo, IReadOnlyList<int> owners, EpochReport report)
    {
        string[] written = report.State is { } name ? [name] : [];
        return report.IsWhole
            ? new StoredGroups(Silos[silo], [.. Enumerable.Range(0, KeyGroups.Count).Where(group => owners[group] == silo)], written)
            : State.First(stored => stored.Silo == Silos[silo]) is var before && written.Length == 0 ? before
            : before with { Documents = [.. before.Documents, .. written] };
    }
}

/// <summary>A result that a sink has rejected.</summary>
/// <param name="Slot">The sink's slot.</param>
/// <param name="Index">The result's index among those of its epoch and sink.</param>
/// <param name="Error">The reason.</param>
internal sealed record RefusedResult(int Slot, int Index, string Error);

/// <summary>The results that must be set aside before a sink accepts their epoch, and the dead letter of the last one.</summary>
internal sealed record Refusal(RefusedResult[] Results, DeadLetter Last);
