using System.Globalization;
using System.Security.Cryptography;

namespace Cluster.Streams.Protocol;

/// <summary>
/// Matches the pieces of a new build with those of a stream. A piece that could continue several old ones continues none.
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
        foreach (var piece in next.Pieces)
        {
            Continue(piece, _dropped.Find(old => old.Form == piece.Form && old.Detail == piece.Detail));
        }

        foreach (var alike in Added.GroupBy(piece => piece.Form).Where(alike => alike.Count() == 1).ToList())
        {
            Continue(alike.Single(), _dropped.FindAll(old => old.Form == alike.Key) is [var only] ? only : null);
        }

        ResetTables();
    }

    public IEnumerable<StreamPiece> Kept => _next.Pieces.Where(piece => _continued.GetValueOrDefault(piece)?.Detail == piece.Detail);

    public IEnumerable<StreamPiece> Changed => _next.Pieces.Where(_continued.ContainsKey).Except(Kept);

    public IEnumerable<StreamPiece> Added => _next.Pieces.Where(piece => !_continued.ContainsKey(piece));

    public IReadOnlyList<StreamPiece> Dropped => _dropped;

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
        var pieces = _next.Pieces.Select(piece => piece with
        {
            Slot = _continued.GetValueOrDefault(piece)?.Slot ?? RandomNumberGenerator.GetInt32(FirstAddedSlot, int.MaxValue),
        });
        var plan = _next with { Life = _before.Life, Format = _before.Format, Documents = _before.Documents, Pieces = [.. pieces] };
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

    private void Continue(StreamPiece piece, StreamPiece? old)
    {
        if (old is not null)
        {
            _continued.Add(piece, old);
            _dropped.Remove(old);
        }
    }
}
