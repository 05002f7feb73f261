using System.Globalization;
using Cluster.Silo.Streams.Inputs.Changes;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>
/// Puts the values of logged rows in the places of a copy's columns. The log has only names and types, as they were at each change. The
/// copy's columns are those of now, perhaps several migrations later.
/// </summary>
internal sealed class LoggedColumns
{
    private readonly SourceColumn[] _columns;
    private readonly LoggedRelation _logged;

    /// <summary>For each of the copy's columns, its place in the log's rows, or -1.</summary>
    private readonly int[] _places;

    private LoggedColumns(SourceShape shape, LoggedRelation logged, int[] places, bool isGuess)
    {
        (_columns, _logged, _places, IsGuess) = (shape.Columns, logged, places, isGuess);
        HasKey = logged.IsIdentity(places[..shape.Keys]);
    }

    /// <summary>Whether the log has a definition that the stream never saw, so that the copy must be compared with its source.</summary>
    public bool IsGuess { get; }

    /// <summary>Whether the log's replica identity is the copy's key.</summary>
    public bool HasKey { get; }

    /// <summary>Returns null if the columns of a change that commits at an address fit in several ways, or in none.</summary>
    public static LoggedColumns? Find(MirroredTable copy, LoggedRelation logged, ulong lsn)
    {
        var now = copy.Shape!;
        var known = copy.Past.Where(past => past.Until >= lsn).Select(past => past.Shape).Append(copy.WholeShape)
            .Select(shape => shape.WithoutGenerated).ToList();
        var generated = known.SelectMany(shape => shape.Generated).ToList();
        var columns = known.SelectMany(shape => shape.Columns).ToList();

        // From version 18 on, the log has stored generated columns. A candidate has a number for each other column, or 0.
        var read = Enumerable.Range(0, logged.Names.Length)
            .Where(i => !generated.Exists(one => one.Key == logged.Names[i]) || columns.Exists(one => one.Name == logged.Names[i]))
            .ToList();
        var exact = known.Where(shape => shape.Columns.Length == read.Count).Select(shape => ByName(shape.Columns))
            .Where(numbers => !numbers.Contains(0) && Fits(numbers)).ToList();
        if (exact.Count > 0)
            return Only(exact, isGuess: false);

        var all = columns.Select(column => column.Number).Union(Enumerable.Range(1, now.LastColumn).Skip(known[0].LastColumn))
            .Except(generated.Select(one => one.Value)).Order().ToList();
        var kept = all.FindAll(number => now.Find(number) is not null);

        // A wrong guess by place could put a value that is left out into another column.
        int[][] byPlace = copy.LeftOut is null ? [[.. all.Take(read.Count)], [.. kept.Take(read.Count)]] : [];
        int[][] guesses = [ByName(columns), ByName(Enumerable.Reverse(columns)), .. byPlace];
        var fitting = guesses.Where(numbers => numbers.Length == read.Count && Fits(numbers));
        return Only([.. fitting.GroupBy(Score).MaxBy(best => best.Key) ?? Enumerable.Empty<int[]>()], isGuess: true);

        int[] ByName(IEnumerable<SourceColumn> some) =>
            [.. read.Select(i => some.FirstOrDefault(column => column.Name == logged.Names[i])?.Number ?? 0)];

        // A partition that was attached can have its own order of columns.
        bool Fits(int[] numbers)
        {
            var found = Array.FindAll(numbers, number => number != 0);
            var isOrdered = !now.Relations[0].IsLeaf || found.Order().SequenceEqual(found);
            var hasAll = Array.TrueForAll(known[0].Columns, old => now.Find(old.Number) is null || found.Contains(old.Number));
            var hasEachOnce = hasAll && found.Distinct().Count() == found.Length;
            return isOrdered && hasEachOnce && numbers.Zip(read).All(HasKnownType);
        }

        bool HasKnownType((int Number, int Place) one) => now.Find(one.Number) is null
            || columns.Exists(column => column.Number == one.Number && column.TypeId == logged.Types[one.Place]);

        int Score(int[] numbers) => numbers.Count(number => number != 0) + numbers.Zip(read)
            .Count(one => columns.Exists(column => column.Number == one.First && column.Name == logged.Names[one.Second]));

        int PlaceOf(SourceColumn column, int[] numbers) => column.Generation is not null
            ? Array.FindIndex(logged.Names, name => NumbersOf(name).SequenceEqual([column.Number]))
            : Array.IndexOf(numbers, column.Number) is >= 0 and var i ? read[i] : -1;

        IEnumerable<int> NumbersOf(string name) => generated.Where(one => one.Key == name).Select(one => one.Value)
            .Union(columns.Where(column => column.Name == name).Select(column => column.Number));

        LoggedColumns? Only(List<int[]> candidates, bool isGuess)
        {
            var places = candidates.ConvertAll(numbers =>
                Array.ConvertAll(now.Columns, column => PlaceOf(column, numbers)));
            return places.Count > 0 && places.TrueForAll(other => other.SequenceEqual(places[0]))
                ? new(now, logged, places[0], isGuess)
                : null;
        }
    }

    /// <summary>Returns the values of the copy's first columns.</summary>
    public string?[]? Arrange(string?[]? values, int count)
    {
        var row = values is null ? null : new string?[count];
        for (var i = 0; i < row?.Length; i++)
        {
            var absent = _columns[i].Generation is null ? _columns[i].Default : GeneratedValues.Missing;
            row[i] = _places[i] < 0 ? absent : values![_places[i]];

            // The shortest text of a real is another number as a double.
            if (_columns[i].Type == "DOUBLE" && _places[i] >= 0 && _logged.Types[_places[i]] == TypeIds.Real)
                row[i] = Widen(row[i]);
        }

        return row;
    }

    /// <summary>Returns the text of a real as that of a double.</summary>
    public static string? Widen(string? real) =>
        real is null ? null : ((double)float.Parse(real, CultureInfo.InvariantCulture)).ToString("R", CultureInfo.InvariantCulture);
}
