using System.Text.Json.Serialization;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>Whether a stream runs.</summary>
internal enum StreamPhase
{
    Running,
    Stopped,
    Failed,
}

/// <summary>
/// A stream as its driver stores it. To write it with a new epoch is to commit that epoch: the positions in the sources, the state, and the
/// results that are to be published.
/// </summary>
internal sealed record StreamRecord
{
    public const string StateEnding = ".state";
    public const string ResultsEnding = ".results";
    private const int MostSkipped = 1000;

    public StreamPhase Phase { get; init; }

    /// <summary>Why it has failed.</summary>
    public string? Error { get; init; }

    /// <summary>The event behind <see cref="Error"/>, if there is one.</summary>
    public HeldEvent? Held { get; init; }

    /// <summary>The ids of the last events that were skipped.</summary>
    public string[] Skipped { get; init; } = [];

    /// <summary>How often it broke off without getting on.</summary>
    public int Failures { get; init; }

    /// <summary>Raised whenever the silos begin anew from the last epoch. 0 before the first time.</summary>
    public long Run { get; init; }

    /// <summary>The silos of the run.</summary>
    public string[] Silos { get; init; } = [];

    /// <summary>The last committed epoch.</summary>
    public long Epoch { get; init; }

    /// <summary>Windows that end here or before have closed.</summary>
    public long Watermark { get; init; }

    /// <summary>The watermarks of single operators by their slots, where these are further.</summary>
    public Dictionary<int, long>? SlotWatermarks { get; init; }

    /// <summary>
    /// The watermarks before time was set back. The stored state has windows that closed by them, until it is stored whole.
    /// </summary>
    public Watermarks? Rewound { get; init; }

    /// <summary>Whether the groups of running groups follow from those, by this build. Otherwise the next epoch makes them anew.</summary>
    public bool IsRebuilt { get; init; }

    [JsonIgnore]
    public Watermarks Watermarks => new(Watermark, SlotWatermarks);

    /// <summary>How far the sources have been read.</summary>
    public IReadOnlyDictionary<string, PartPosition> Parts { get; init; } = new Dictionary<string, PartPosition>();

    /// <summary>Where the state is.</summary>
    public StoredGroups[] State { get; init; } = [];

    /// <summary>The documents with the epoch's results.</summary>
    public IReadOnlyList<string> Results { get; init; } = [];

    /// <summary>The epoch's results that their sinks refused, and that are set aside.</summary>
    public RefusedResult[] Refused { get; init; } = [];

    /// <summary>Whether the epoch has set anything aside.</summary>
    public bool HasLetters { get; init; }

    public long Events { get; init; }

    public long Late { get; init; }

    /// <summary>
    /// The events that are in no result. Its late ones are in <see cref="Late"/>, with those that earlier releases counted.
    /// </summary>
    public EventCounts Counts { get; init; }

    /// <summary>The documents that are needed.</summary>
    [JsonIgnore]
    public IEnumerable<string> Documents => State.SelectMany(stored => stored.Documents).Concat(Results);

    /// <summary>The documents that the silos of the run may have written of an epoch that was not committed.</summary>
    [JsonIgnore]
    public IEnumerable<string> Abandoned =>
        Enumerable.Range(0, Silos.Length).Select(DocumentOf).SelectMany(name => new[] { $"{name}{StateEnding}", $"{name}{ResultsEnding}" });

    /// <summary>What the names of the next documents of a silo begin with.</summary>
    public string DocumentOf(int silo) => $"{Run}.{Epoch + 1}.{silo}";

    /// <summary>The record after an epoch that all silos have reported.</summary>
    /// <param name="epoch">The epoch.</param>
    /// <param name="watermarks">The watermarks that it ended with.</param>
    /// <param name="owners">The silo's number for each key group.</param>
    /// <param name="reports">The reports in the order of the silos.</param>
    public StreamRecord With(long epoch, Watermarks watermarks, IReadOnlyList<int> owners, IReadOnlyList<EpochReport> reports)
    {
        var parts = Parts;
        if (reports.Any(report => report.Parts.Count > 0))
        {
            var changed = new Dictionary<string, PartPosition>(Parts);
            foreach (var (key, position) in reports.SelectMany(report => report.Parts))
            {
                changed[key] = position;
            }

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
            Late = Late + reports.Sum(report => report.Late),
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

    /// <summary>The record of a stream that sets an event aside when it meets it.</summary>
    public StreamRecord Skipping(HeldEvent held) =>
        this with { Skipped = [.. Skipped.TakeLast(MostSkipped - 1), held.Id], Held = null, Error = null, Failures = 0 };

    /// <summary>The record with no watermark and no clock beyond a time.</summary>
    public StreamRecord RewoundTo(long time) => this with
    {
        Rewound = Rewound ?? Watermarks,
        Watermark = Math.Min(Watermark, time),
        SlotWatermarks = SlotWatermarks?.ToDictionary(slot => slot.Key, slot => Math.Min(slot.Value, time)),
        Parts = Parts.ToDictionary(
            part => part.Key, part => new PartPosition(part.Value.Position, part.Value.Clock > time ? time : part.Value.Clock)),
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

/// <summary>A result that a sink cannot take.</summary>
/// <param name="Slot">The sink's slot.</param>
/// <param name="Index">The result's index among those of its epoch and sink.</param>
/// <param name="Error">The reason.</param>
internal sealed record RefusedResult(int Slot, int Index, string Error);

/// <summary>Results that must be set aside before a sink takes their epoch, and the last of them in words.</summary>
internal sealed record Refusal(RefusedResult[] Results, DeadLetter Last);
