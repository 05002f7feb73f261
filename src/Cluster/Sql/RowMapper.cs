using System.Reflection;
using System.Runtime.CompilerServices;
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
        : typeof(T).GetConstructors().SelectMany(constructor => constructor.GetParameters())
            .Select(parameter => (FileColumn.Normalize(parameter.Name ?? ""), parameter.ParameterType))
            .Concat(typeof(T).GetProperties().Select(property => (FileColumn.Normalize(property.Name), property.PropertyType)));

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
        var byName = columns.Select((column, i) => (Name: Plain(column.Name), Index: i)).GroupBy(column => column.Name)
            .ToDictionary(group => group.Key, group => group.First().Index);
        var constructors = typeof(T).GetConstructors().OrderByDescending(one => one.GetParameters().Length).ToArray();
        var constructor = Array.Find(constructors, one => Missing(one, byName) is null)
            ?? throw new SqlFailedException(constructors.Length == 0
                ? $"{typeof(T).Name} has no public constructor, so rows cannot be mapped to it."
                : $"{typeof(T).Name} needs a column {Missing(constructors[^1], byName)}, and the query gives "
                    + $"{string.Join(", ", columns.Select(column => column.Name))}. Name it in the query with AS.");
        var parameters = constructor.GetParameters();
        var arguments = parameters.Select(parameter => byName.TryGetValue(Plain(parameter.Name!), out var index) ? index : -1).ToArray();
        var properties = typeof(T).GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Where(property => property.SetMethod is { IsPublic: true } && byName.TryGetValue(Plain(property.Name), out var index)
                && !arguments.Contains(index))
            .Select(property => (Property: property, Index: byName[Plain(property.Name)]))
            .ToArray();
        return row =>
        {
            var made = constructor.Invoke(
                [.. arguments.Select((index, i) => index < 0 ? parameters[i].DefaultValue : row.As(index, parameters[i].ParameterType))]);
            foreach (var (property, index) in properties)
                property.SetValue(made, row.As(index, property.PropertyType));

            return made;
        };
    }

    /// <summary>The first parameter for which there is no column, or null.</summary>
    private static string? Missing(ConstructorInfo constructor, Dictionary<string, int> columns) =>
        Array.Find(constructor.GetParameters(), parameter => !parameter.HasDefaultValue && !columns.ContainsKey(Plain(parameter.Name!)))
            ?.Name;

    private static void ThrowIfAmbiguous(IReadOnlyList<SqlColumn> columns)
    {
        if (columns.GroupBy(column => column.Name).FirstOrDefault(group => group.Count() > 1) is { } twice)
            throw new SqlFailedException($"The query gives several columns named {twice.Key}. Give them names of their own with AS.");
    }

    private static string Plain(string name) => name.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant();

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
