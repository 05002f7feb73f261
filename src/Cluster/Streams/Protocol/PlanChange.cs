using System.Globalization;
using System.Security.Cryptography;

namespace Cluster.Streams.Protocol;

/// <summary>
/// Matches a new build's pieces with those of the existing stream. A piece with an ambiguous match continues no old piece.
/// </summary>
internal sealed class PlanChange
{
    private const int FirstAddedSlot = 1000;
    private readonly StreamPlan _before;
    private readonly StreamPlan _next;
    private readonly Dictionary<StreamPiece, StreamPiece> _continued = [];
    private readonly List<StreamPiece> _dropped;

    public PlanChange(StreamPlan before, StreamPlan next)
    {
        (_before, _next, _dropped) = (before, next, [.. before.Pieces]);
        var fits = (from piece in next.Pieces from old in before.Pieces where Fits(old, piece) select (Old: old, Next: piece)).ToList();
        ContinueAll(HaveOneName);
        ContinueAll((old, piece) => old.Detail == piece.Detail && old.Form == piece.Form && StoredTypes.AreSame(old, piece));
        ContinueUnique((old, piece) => old.Detail == piece.Detail && old.Title == piece.Title);
        ContinueUnique((old, piece) => old.Detail == piece.Detail);
        ContinueUnique((old, piece) => old.Form == piece.Form);
        ContinueUnique((_, _) => true);
        ResetTables();

        IEnumerable<(StreamPiece Old, StreamPiece Next)> Open(Func<StreamPiece, StreamPiece, bool> alike) =>
            fits.Where(pair => _dropped.Contains(pair.Old) && !_continued.ContainsKey(pair.Next) && alike(pair.Old, pair.Next));

        void ContinueAll(Func<StreamPiece, StreamPiece, bool> alike)
        {
            foreach (var (old, piece) in Open(alike))
            {
                _continued.Add(piece, old);
                _dropped.Remove(old);
            }
        }

        void ContinueUnique(Func<StreamPiece, StreamPiece, bool> alike)
        {
            var open = Open(alike).ToList();
            ContinueAll((old, piece) => alike(old, piece) && open.Count(pair => pair.Old == old || pair.Next == piece) == 1);
        }
    }

    public IEnumerable<StreamPiece> Kept => _next.Pieces.Where(piece => _continued.TryGetValue(piece, out var old) && IsKept(old, piece));

    public IEnumerable<StreamPiece> Changed => _next.Pieces.Where(_continued.ContainsKey).Except(Kept);

    public IEnumerable<StreamPiece> Added => _next.Pieces.Where(piece => !_continued.ContainsKey(piece));

    public IReadOnlyList<StreamPiece> Dropped => _dropped;

    /// <summary>For each dropped operator that the new build seems to continue, a sentence that says why it cannot.</summary>
    public IEnumerable<string> Differences =>
        from old in _dropped
        where old.Kind == PieceKind.State
        from piece in Added.Where(piece => HaveOneName(old, piece) || LookAlike(old, piece))
            .OrderByDescending(piece => (HaveOneName(old, piece), old.Detail == piece.Detail, old.Title == piece.Title)).Take(1)
        let difference = Difference(old, piece)
        where difference is not null || old.TableSources is null
        select $"{old.Title}: {difference ?? "it has another name, or several operators look alike and need names (see Named)"}.";

    /// <summary>The new plan with the old slots, and the record with the positions of the sources that stay.</summary>
    public (StreamPlan Plan, StreamRecord Record) Apply(StreamRecord record)
    {
        var before = _before.Of(PieceKind.Source).ToList();
        var parts =
            from source in _next.Of(PieceKind.Source).Index()
            where _continued.ContainsKey(source.Item)
            join part in record.Parts on before.IndexOf(_continued[source.Item]) equals AssignedPart.Of(part.Key).Source
            select KeyValuePair.Create((AssignedPart.Of(part.Key) with { Source = source.Index }).Key, part.Value with { Clocks = null });

        // Sinks remember epochs by slot, also those of forgotten streams, so a counter would not do.
        var pieces = _next.Pieces.Select(piece => _continued.TryGetValue(piece, out var old)
            ? piece with
            {
                Slot = old.Slot,
                IgnoresKinds = old.IgnoresKinds,
                Layouts = piece.Kind == PieceKind.State ? StoredTypes.CarriedLayouts(old, piece) : null,
                EarlierShapes = piece.Kind == PieceKind.Source && !StoredTypes.AreSame(old, piece)
                    ? $"{old.EarlierShapes}{old.Shapes}\n"
                    : old.EarlierShapes,
            }
            : piece with { Slot = RandomNumberGenerator.GetInt32(FirstAddedSlot, int.MaxValue) });
        var plan = _next with { Life = _before.Life, Format = _before.Format, Documents = _before.Documents, Pieces = [.. pieces] };
        if (!_before.IsDescribed() && _next.Of(PieceKind.State).Where(_continued.ContainsKey).Any(StoredTypes.HasEnum))
        {
            plan = plan with
            {
                Warning = "The state was stored without the names of its enum members, and the silos could not load the build that "
                    + "stored it. If this build has numbered the members differently, go back to those numbers or start a new stream.",
            };
        }

        return (plan, record with { Parts = parts.ToDictionary(), IsRebuilt = false });
    }

    private static IEnumerable<StreamPiece> SourcesOf(StreamPiece join, StreamPlan plan) => (join.TableSources?.Split(' ') ?? [])
        .Select(number => plan.Of(PieceKind.Source).ElementAt(int.Parse(number, CultureInfo.InvariantCulture)));

    /// <summary>A join and the sources of its table start over together. Otherwise the table would lack rows, or keep stale ones.</summary>
    private void ResetTables()
    {
        var joins = _next.Pieces.Where(piece => piece.TableSources is not null).ToList();
        while (joins.Find(join => !KeepsTable(join)) is { } reset)
        {
            joins.Remove(reset);
            foreach (var piece in SourcesOf(reset, _next).Prepend(reset).Where(_continued.ContainsKey))
            {
                _dropped.Add((piece == reset || piece.MayReload) && _continued.Remove(piece, out var old)
                    ? old
                    : reset with { Title = $"the rows already read from {piece.Title}, for the {reset.Title}" });
            }
        }
    }

    private bool KeepsTable(StreamPiece join) => _continued.TryGetValue(join, out var old)
        && SourcesOf(join, _next).Select(source => _continued.GetValueOrDefault(source)).ToHashSet().SetEquals(SourcesOf(old, _before));

    private static bool HaveOneName(StreamPiece old, StreamPiece piece) =>
        old.Kind == piece.Kind && old.Name is not null && old.Name == piece.Name;

    private static bool LookAlike(StreamPiece old, StreamPiece piece) => old.Title == piece.Title || (old.Frame ?? "") == piece.Frame;

    private static bool IsKept(StreamPiece old, StreamPiece piece) =>
        old.Detail == piece.Detail && (piece.Kind == PieceKind.Source || StoredTypes.AreSame(old, piece));

    /// <summary>Why an operator cannot continue with the state of another, or null if it can.</summary>
    private static string? Difference(StreamPiece old, StreamPiece piece) => old switch
    {
        { Shapes: null } => old.Form == piece.Form ? null : "its code or types changed, and the silos cannot load the old build to compare",
        _ when StoredTypes.Difference(old, piece) is { } difference => difference,
        _ when old.Frame != piece.Frame => "its kind, window, aggregates or selectors changed",
        _ when old.KeyCode != piece.KeyCode && !HaveOneName(old, piece) => "the code of its key selector changed",
        _ => null,
    };

    private bool Fits(StreamPiece old, StreamPiece piece)
    {
        if (old.Kind != PieceKind.State || piece.Kind != PieceKind.State)
            return old.Form == piece.Form;

        // An operator may gain or lose its name, but a name in both builds determines the match. A view's rows may move to another view.
        var isFree = piece.Name?.StartsWith(StreamPiece.ViewPrefix, StringComparison.Ordinal) == true
            || ((old.Name is null || piece.Name is null)
                && !_next.Pieces.Any(other => HaveOneName(old, other)) && !_before.Pieces.Any(other => HaveOneName(other, piece)));
        return (HaveOneName(old, piece) || isFree) && Difference(old, piece) is null;
    }
}
