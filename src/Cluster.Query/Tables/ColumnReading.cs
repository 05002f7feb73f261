using System.Globalization;
using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>
/// How a column of a text file is read. DuckDB rounds 0.4 in a column of integers and drops the time of a date.
/// So a column whose type was taken from the first rows is read as a wider type, and a value that does not fit fails the query.
/// </summary>
/// <param name="Type">The type in the table.</param>
/// <param name="ReadAs">The type that DuckDB's reader is given.</param>
/// <param name="Value">Builds the expression for the table's value from the expression for the raw value.</param>
internal sealed partial record ColumnReading(string Type, string ReadAs, Func<string, string> Value)
{
    public const string Text = "VARCHAR";
    public const string Timestamp = "TIMESTAMP";
    public const string Nanoseconds = "TIMESTAMP_NS";
    public const string TimestampWithZone = "TIMESTAMP WITH TIME ZONE";

    /// <summary>With this many digits before the point, a double may have lost the cents.</summary>
    public const int LargeDigits = 12;

    private const int MaxDigits = 38;
    private const string Misfit = "does not fit the type of its first rows";

    /// <summary>Whether a query failed for a row or a value of a text file.</summary>
    public static bool IsRowFault(DuckDBException failure) => RowFault().IsMatch(failure.Message);

    /// <summary>Reads values that are known to fit, or that DuckDB refuses by itself if they do not.</summary>
    public static ColumnReading Plain(string type) => new(type, type, value => value);

    /// <summary>Reads values that may not fit.</summary>
    /// <param name="type">The type in the table.</param>
    /// <param name="file">The first file of the table.</param>
    /// <param name="asText">Whether the spelling of integers is checked, too. Otherwise they are read as doubles, which is faster.</param>
    public static ColumnReading Checked(string type, string file, bool asText) => type switch
    {
        "BIGINT" when !asText => new(type, "DOUBLE", value =>
            $"(CASE WHEN {value} <> trunc({value}) OR abs({value}) >= 9007199254740992e0 THEN {Error(file)} ELSE {value} END)::BIGINT"),
        "BIGINT" or "UBIGINT" or "HUGEINT" => new(type, Text, value =>
            $"CASE WHEN TRY_CAST({value} AS {type})::VARCHAR IS DISTINCT FROM {value} THEN {Error(file)} ELSE {value}::{type} END"),
        "DATE" => new(type, Text, value => $"CASE WHEN strlen({value}) <> 10 THEN {Error(file)} {Cast(value, type, file)} END"),
        Timestamp => new(type, Text, value =>
            $"CASE WHEN {HasOffset(value)} OR {HasNanoseconds(value)} THEN {Error(file)} {Cast(value, type, file)} END"),
        Nanoseconds => new(type, Text, value => $"CASE WHEN {HasOffset(value)} THEN {Error(file)} {Cast(value, type, file)} END"),
        _ => Plain(type),
    };

    /// <summary>The type for numbers whose digits a double does not keep.</summary>
    public static string Exact(int precision, int scale) =>
        precision > MaxDigits ? Text : string.Create(CultureInfo.InvariantCulture, $"DECIMAL({MaxDigits},{scale})");

    /// <summary>Reads integers or doubles that may not fit, by the shared rules.</summary>
    public static ColumnReading Number(string type, bool decimalComma, string file) => new(type, Text, value =>
        $"{(type == "BIGINT" ? NumberFunctions.Integer : NumberFunctions.Double)}"
        + $"({value}, {decimalComma}, {SqlText.Quoted(MisfitIn(file))})");

    /// <summary>Reads doubles, but none of <see cref="LargeDigits"/>.</summary>
    public static ColumnReading SmallDouble(string file) =>
        new("DOUBLE", "DOUBLE", value => $"CASE WHEN abs({value}) >= 1e{LargeDigits} THEN {Error(file)} ELSE {value} END");

    /// <summary>Reads times of day or durations, but not AM and PM.</summary>
    public static ColumnReading Clock(string type, string file) => new(type, Text, value =>
        $"CASE WHEN suffix({value}, 'M') OR suffix({value}, 'm') THEN {Error(file)} {Cast(value, type, file)} END");

    /// <summary>Reads dates in the user's format, or in ISO form.</summary>
    public static ColumnReading Declared(string type, string format) => new(type, Text, value =>
        $"coalesce(try_strptime({value}, {SqlText.Quoted(format)})::{type}, {value}::{type})");

    /// <summary>Reads numbers as text, with all their digits.</summary>
    public static ColumnReading NumberText(string file) => new(Text, Text, value =>
        $"CASE WHEN {value} IS NOT NULL AND TRY_CAST({value} AS DOUBLE) IS NULL THEN {Error(file)} ELSE {value} END");

    /// <summary>Reads timestamps, and converts those with an offset to UTC.</summary>
    public static ColumnReading InUtc(string file) => new(Timestamp, Text, value =>
        $"CASE WHEN {HasOffset(value)} THEN coalesce(TRY_CAST({value} AS TIMESTAMPTZ)::TIMESTAMP, {Error(file)}) "
        + $"{Cast(value, Timestamp, file)} END");

    /// <summary>Reads a column that is empty in the first rows. As text, later numbers would be compared letter by letter.</summary>
    public static ColumnReading Empty(string type, string file) => new(type, Text, value => type == Text
        ? $"CASE WHEN TRY_CAST({value} AS DOUBLE) IS NOT NULL THEN {Error(file)} ELSE {value} END"
        : $"(CASE WHEN {value} IS NOT NULL THEN {Error(file)} END)::{type}");

    /// <summary>Reads dates in the given <c>strptime</c> formats. By itself, that function parses 'infinity' as the year 1900.</summary>
    public static ColumnReading Formatted(string type, string file, params string[] formats) => new(type, Text, value =>
        $"CASE WHEN {value} >= 'A' OR starts_with({value}, '-') THEN coalesce(TRY_CAST({value} AS {type}), {Error(file)}) "
        + $"WHEN {value} IS NOT NULL THEN coalesce(try_strptime({value}, {Database.List(formats)}), {Error(file)})::{type} END");

    /// <summary>Fails the queries that read the column, and only those.</summary>
    public static ColumnReading Refused(string type, string reason) =>
        new(type, Text, value => $"(CASE WHEN {value} IS NOT NULL THEN error({SqlText.Quoted(reason)}) END)::{type}");

    /// <summary>Forces inspection of all rows if a query reads the column, because the sample is ambiguous.</summary>
    public static ColumnReading Unsettled(string type, string file) => Refused(type, MisfitIn(file));

    /// <summary>The same reading, with NULL for some markers of missing values.</summary>
    public ColumnReading Without(IEnumerable<string> markers, string file) => new(Type, Text, value =>
        Value($"(CASE WHEN {value} IN ({string.Join(", ", markers.Select(SqlText.Quoted))}) THEN NULL {Cast(value, ReadAs, file)} END)"));

    /// <summary>The same reading, without the spaces around each value.</summary>
    public ColumnReading Trimmed(string file) => new(Type, Text, value =>
    {
        var text = $"(CASE WHEN {HasSpaces(value)} THEN nullif(trim({value}, ' '), '') ELSE {value} END)";
        return Value(ReadAs == Text ? text : $"(CASE {Cast(text, ReadAs, file)} END)");
    });

    /// <summary>The same reading of text, which fails for spaces around a value: only the file tells whether they are in quotes.</summary>
    public ColumnReading WithoutSpaces(string file) => this with
    {
        Value = value =>
            Value($"(CASE WHEN {NumberFunctions.Unpadded}({value}, false, {SqlText.Quoted(MisfitIn(file))}) THEN {value} END)"),
    };

    /// <summary>The expression that fails a query, so that it runs again with all rows inspected.</summary>
    public static string Error(string file) => $"error({SqlText.Quoted(MisfitIn(file))})";

    private static string HasSpaces(string value) => $"prefix({value}, ' ') OR suffix({value}, ' ')";

    private static string HasNanoseconds(string value) => $@"(strlen({value}) > 26 AND regexp_matches({value}, '\.\d{{6}}0*[1-9]'))";

    private static string HasOffset(string value) => $"contains({value}, '+') OR {value} LIKE '%:%-%'";

    private static string Cast(string value, string type, string file) =>
        $"WHEN {value} IS NOT NULL THEN coalesce(TRY_CAST({value} AS {type}), {Error(file)})";

    private static string MisfitIn(string file) =>
        $"A later value of a column in {file} {Misfit}. Give the column's type to read_csv (types) or read_json (columns).";

    [GeneratedRegex($"CSV Error on Line|CSV Parser state machine|JSON transform error|{Misfit}")]
    private static partial Regex RowFault();
}
