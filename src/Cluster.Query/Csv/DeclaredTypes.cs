using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Applies the options of <c>read_csv</c> that give columns a type: <c>types</c>, <c>all_varchar</c> and date formats.</summary>
internal sealed partial class DeclaredTypes
{
    private readonly DuckDBConnection _database;
    private readonly ReadOptions _options;
    private readonly Dictionary<string, string> _types = new(StringComparer.OrdinalIgnoreCase);

    /// <param name="database">The query's connection.</param>
    /// <param name="options">The user's options.</param>
    /// <param name="names">The table's columns.</param>
    /// <param name="file">Its first file.</param>
    /// <exception cref="QueryException">The option names a column that does not exist.</exception>
    public DeclaredTypes(DuckDBConnection database, ReadOptions options, string[] names, string file)
    {
        (_database, _options) = (database, options);
        List<ResultColumn> given = options["types"] is JsonObject named
            ? [.. named.Select(type => new ResultColumn(type.Key, $"{type.Value}"))]
            : [.. options.Texts("types").Select((type, i) => new ResultColumn(names.ElementAtOrDefault(i) ?? $"{i + 1}", type))];
        var known = names.Concat(HivePartitions.Of(file).Select(partition => partition.Name));
        if (given.Select(column => column.Name).Except(known, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
            throw new QueryException($"The option types names the column '{unknown}', but {file} has only {string.Join(", ", names)}.");

        // DuckDB parses the user's text, so that only the name of a type reaches the statements that read the file.
        var query = $"FROM read_csv({SqlText.Quoted(file)}, auto_detect = false, hive_partitioning = false, "
            + $"columns = {TableReading.Struct(given)})";
        foreach (var column in given.Count == 0 ? [] : ResultColumns.Of(database, query, []))
            _types[column.Name] = column.Type;
    }

    /// <summary>How a column is read; null if the options leave that to the rules.</summary>
    public TypedColumn? Of(CsvColumn column)
    {
        var type = _types.GetValueOrDefault(column.Name) ?? (_options.Flag("all_varchar") == true ? ColumnReading.Text : null);
        if (type == ColumnReading.Text)
            return new(type, IsNumber: false, TypedColumn.Read);

        var value = TypedColumn.WithoutMarkers(TypedColumn.Read);
        var mayBeDate = type is null ? !IsNumber(column.Type) : IsTime(type);
        if (mayBeDate && FormatOf(column) is { Format: not null } date)
            return new(ColumnReading.Text, IsNumber: false, $"strptime({value}, {SqlText.Quoted(date.Format)})::{type ?? date.Type}");

        if (type is null)
            return null;

        // The rules first bring numbers and dates into invariant form.
        var isInferred = IsNumber(type) ? IsNumber(column.Type) : IsTime(type) && IsTime(column.Type);
        var isChecked = column.Type == ColumnReading.Text && (IsNumber(type) || IsTime(type));
        return new(ColumnReading.Text, isInferred || isChecked, IsNumber(type) ? TypedColumn.Cast(value, type) : $"({value})::{type}");
    }

    public static bool IsNumber(string type) => NumberType().IsMatch(type);

    private static bool IsTime(string type) => type is "DATE" or "INTERVAL" || type.StartsWith("TIME", StringComparison.Ordinal);

    /// <summary>The user's format that fits a column's first value, unless the rules need only its order of day and month.</summary>
    private (string Type, string Format) FormatOf(CsvColumn column)
    {
        var surveys = column.Places.Select(place => place.Key.Survey(place.Value)).ToList();
        var first = surveys.Select(survey => survey.NoNumber ?? survey.NoDate).FirstOrDefault(example => example is not null);
        var hasDates = surveys.Exists(survey => survey.Dates > 0);
        return _options.DateFormats.FirstOrDefault(option =>
            first is not null && !(hasDates && DayAndMonthFirst().IsMatch(option.Format)) && Fits(first.Value, option.Format));
    }

    private bool Fits(string value, string format) => Database.Rows(
        _database, $"SELECT try_strptime({SqlText.Quoted(value)}, {SqlText.Quoted(format)}) IS NOT NULL", row => row.GetBoolean(0))[0];

    [GeneratedRegex(@"^(U?(TINY|SMALL|BIG|HUGE)INT|U?INTEGER|FLOAT|DOUBLE|DECIMAL\(\d+,\d+\))$")]
    private static partial Regex NumberType();

    [GeneratedRegex("^%-?[dm].%-?[dm].%Y")]
    private static partial Regex DayAndMonthFirst();
}
