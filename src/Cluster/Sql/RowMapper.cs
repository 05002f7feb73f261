using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;
using Cluster.Sql.Protocol;

namespace Cluster.Sql;

/// <summary>Maps each row to a <typeparamref name="T"/>.</summary>
internal static class RowMapper<T>
{
    /// <inheritdoc cref="WorkerRequest.DecimalColumns"/>
    public static string[] DecimalColumns { get; } =
    [
        .. Targets().GroupBy(target => target.Name, target => Nullable.GetUnderlyingType(target.Type) ?? target.Type)
            .Where(types => types.All(type => type == typeof(decimal))).Select(types => types.Key),
    ];

    private static RecordBinder Binder => field ??= RecordBinder.Of(typeof(T));

    private static bool IsTuple => typeof(ITuple).IsAssignableFrom(typeof(T)) && typeof(T).IsGenericType;

    /// <exception cref="SqlFailedException">The columns do not fit <typeparamref name="T"/>, or a value does not.</exception>
    public static IReadOnlyList<T> Map(SqlTable table)
    {
        var make = Maker(table.Columns);
        var rows = new List<T>(table.Rows.Count);
        foreach (var values in table.Rows)
            rows.Add((T)make(new Row(table.Columns, values, rows.Count + 1))!);

        return rows;
    }

    private static IEnumerable<(string Name, Type Type)> Targets() => CellValue.IsPlain(typeof(T)) ? [("#0", typeof(T))]
        : IsTuple ? typeof(T).GetGenericArguments().Select((type, i) => ($"#{i}", type))
        : Binder.Members
            .SelectMany(member => new[] { member.Name, member.OwnName }, (member, name) => (FileColumn.Normalize(name), member.Type));

    private static Func<Row, object?> Maker(IReadOnlyList<SqlColumn> columns)
    {
        if (typeof(T).IsAssignableFrom(typeof(Dictionary<string, object?>)))
        {
            ThrowIfAmbiguous(columns);
            return row => Enumerable.Range(0, columns.Count).ToDictionary(i => columns[i].Name, row.Value);
        }

        if (CellValue.IsPlain(typeof(T)))
        {
            return columns.Count == 1
                ? row => row.As(0, typeof(T))
                : throw new SqlFailedException(
                    $"The query gives {columns.Count} columns, and {typeof(T).Name} takes one. Use a record, a tuple or a dictionary.");
        }

        return IsTuple ? TupleMaker(columns) : ObjectMaker(columns);
    }

    private static Func<Row, object?> TupleMaker(IReadOnlyList<SqlColumn> columns)
    {
        var types = typeof(T).GetGenericArguments();
        if (types.Length > 7)
            throw new SqlFailedException("Rows fit tuples of up to 7 elements. Use a record for more columns.");

        return types.Length == columns.Count
            ? row => Activator.CreateInstance(typeof(T), [.. types.Select((type, i) => row.As(i, type))])
            : throw new SqlFailedException($"The query gives {columns.Count} columns, and the tuple has {types.Length} elements.");
    }

    private static Func<Row, object?> ObjectMaker(IReadOnlyList<SqlColumn> columns)
    {
        ThrowIfAmbiguous(columns);
        var (members, names) = (Binder.Members, columns.Select(column => column.Name).ToArray());
        var places = members.Select(member => PlaceOf(member, names)).ToArray();
        if (Array.TrueForAll(places, place => place < 0))
            throw Lacks("for one of its properties", names);

        try
        {
            var make = Binder.Compiled(Array.ConvertAll(places, place => place >= 0), has => Binder.Compile<object>(member => has[member]));
            return row => make([.. places.Select((place, member) => place < 0 ? null : row.As(place, members[member].Type))]);
        }
        catch (CannotTravelException e)
        {
            throw new SqlFailedException($"Rows cannot be mapped to {e.Message}", e);
        }
    }

    private static int PlaceOf(BoundMember member, string[] names) => BoundMember.Closest(member.NameIn(names), names) switch
    {
        [var only] => only,
        [] => member.IsOptional ? -1 : throw Lacks(member.Name, names),
        var several => throw new SqlFailedException(
            $"The columns {names[several[0]]} and {names[several[1]]} may both be meant by {member.Name}. Rename one with AS."),
    };

    private static SqlFailedException Lacks(string column, string[] names) =>
        new($"{typeof(T).Name} needs a column {column}, and the query gives {string.Join(", ", names)}. Name it in the query with AS.");

    private static void ThrowIfAmbiguous(IReadOnlyList<SqlColumn> columns)
    {
        if (columns.GroupBy(column => column.Name).FirstOrDefault(group => group.Count() > 1) is { } twice)
            throw new SqlFailedException($"The query gives several columns named {twice.Key}. Give them names of their own with AS.");
    }

    private readonly record struct Row(IReadOnlyList<SqlColumn> Columns, IReadOnlyList<object?> Values, int Number)
    {
        public object? Value(int column) => Values[column];

        public object? As(int column, Type type)
        {
            try
            {
                return CellValue.As(Value(column), type);
            }
            catch (Exception e) when (e is InvalidCastException or OverflowException or ArgumentException or FormatException)
            {
                throw new SqlFailedException($"Column {Columns[column].Name}, row {Number}: {e.Message}", e);
            }
        }
    }
}
