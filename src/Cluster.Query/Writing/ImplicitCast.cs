using Cluster.Sql.Protocol;
using static Cluster.Sql.Protocol.SqlText;

namespace Cluster.Query;

/// <summary>Converts values for a table's column, and fails on one that would lose more than places beyond a declared scale.</summary>
internal sealed class ImplicitCast(TargetColumn column)
{
    private const string Text = "VARCHAR";

    /// <summary>A type of the same shape that keeps the text of each value that a conversion can change.</summary>
    public static string AsText(SqlType type) =>
        type.With(leaf => leaf.Text is "BLOB" or "JSON" ? leaf.Text : Text, key => AsText(new(key)));

    /// <summary>Returns the expression that converts a value of a type.</summary>
    public string Of(string value, string type) => Convert(value, new(type), new(column.ValueType));

    /// <summary>The branch of a CASE that fails if a condition holds.</summary>
    public string Refuse(string condition, string value, string loss) => Fail(
        condition, $"The column {column.Name} is {column.ValueType}, so the value ", value,
        $" would lose {loss}. If you intend that, cast it in the statement.");

    private static string Fail(string condition, string before, string value, string after) =>
        $"WHEN {condition} THEN error(concat({Quoted(before)}, {value}::VARCHAR, {Quoted(after)})) ";

    private static string Matches(string text, string pattern) => $"regexp_matches({text}, {Quoted(pattern)})";

    private static string Cast(string value, string from, string to)
    {
        var plain = $"CAST({value} AS {to})";
        return (from, to) switch
        {
            (Text, "TIMESTAMP") =>
                $"CASE WHEN {Matches(value, LostPart.Offset.Pattern)} THEN timezone('UTC', {value}::TIMESTAMPTZ) ELSE {plain} END",

            // DuckDB casts the DOUBLE 1234567.89 to 1234567.8899999998, but its text has the digits that were meant.
            // The plain cast remains for its error, which names the column.
            ("DOUBLE" or Text, _) when FileColumn.AsDecimal(to) is not null =>
                $"coalesce({TypedColumn.Cast($"{value}::VARCHAR", to, "TRY_CAST")}, {plain})",
            _ => plain,
        };
    }

    /// <summary>The conditions under which a cast changes a value, each with what is lost.</summary>
    private static (string Condition, string Loss)[] Losses(string value, string from, string to)
    {
        var isExact = LostPart.IsNumber(from) && from is not ("FLOAT" or "DOUBLE");
        var isRounded = $"TRY_CAST(TRY_CAST({value} AS {to}) AS HUGEINT) <> TRY_CAST({value} AS HUGEINT)";
        var safe = to == "FLOAT" ? "16777216" : "9007199254740992";
        return (from, to) switch
        {
            (Text, _) when LostPart.IsInteger(to) =>
                [($"TRY_CAST({value} AS DOUBLE) % 1 <> 0 OR {Matches(value, LostPart.Fraction.Pattern)}", LostPart.Fraction.Name)],
            (Text, "FLOAT" or "DOUBLE") => [($"{Matches(value, LostPart.Digits.Pattern)} AND {isRounded}", LostPart.Digits.Name)],
            (Text, "DATE" or "TIME") => [.. LostPart.OfTimes(to).Select(part => (Matches(value, part.Pattern), part.Name))],
            (_, "FLOAT" or "DOUBLE") when isExact =>
                [($"{value}::DOUBLE NOT BETWEEN 1 - {safe} AND {safe} - 1 AND {value} = trunc({value}) AND {isRounded}", "digits")],
            (_, "BOOLEAN") when LostPart.IsNumber(from) => [($"{value}::DOUBLE NOT IN (0, 1)", LostPart.Digits.Name)],
            _ when LostPart.IsInteger(to) && LostPart.IsNumber(from) && !LostPart.IsInteger(from) =>
                [($"{value} <> trunc({value})", LostPart.Fraction.Name)],
            (_, "DATE") when LostPart.HasDate(from) => [($"{value} <> {value}::DATE::{from}", LostPart.TimeOfDay.Name)],
            (_, "TIME") when LostPart.HasDate(from) => [($"{value} IS NOT NULL", LostPart.Date.Name)],
            ("TIME WITH TIME ZONE", "TIME") => [($"extract(timezone FROM {value}) <> 0", LostPart.Offset.Name)],
            _ => [],
        };
    }

    private string Convert(string value, SqlType from, SqlType to)
    {
        if (from.Text == to.Text || to.Text is Text or "BLOB" or "JSON")
            return $"CAST({value} AS {to.Text})";

        // Such a value may be text, JSON, or a struct without field names. DuckDB refuses text or JSON with an unknown field.
        if (to.Kind != SqlType.Nesting.None && from.Kind != to.Kind)
            return Convert($"CAST({value} AS {AsText(to)})", new(AsText(to)), to);

        return to.Kind switch
        {
            SqlType.Nesting.List => Each(value, from.Children[0], to.Children[0]),
            SqlType.Nesting.Map => $"map({Each($"map_keys({value})", new(from.Children[0].Name), new(to.Children[0].Name))}, "
                + $"{Each($"map_values({value})", from.Children[0], to.Children[0])})",
            SqlType.Nesting.Struct => Fields(value, from, to),
            _ => from.Text == "JSON" ? Single(value, to.Text) : Single(value, from.Text, to.Text, Cast(value, from.Text, to.Text)),
        };
    }

    private string Each(string list, SqlType from, SqlType to) => $"list_transform({list}, lambda item: {Convert("item", from, to)})";

    private string Fields(string value, SqlType from, SqlType to)
    {
        var lost = from.Children.Where(field => Find(to, field) is null)
            .Select(field => Refuse($"{In(field)} IS NOT NULL", value, $"its field {field.Name}"));
        var fields = to.Children.Select(field =>
            $"{Quoted(field.Name)}: {(Find(from, field) is { } given ? Convert(In(given), given, field) : $"NULL::{field.Text}")}");
        return $"CASE {string.Concat(lost)}WHEN {value} IS NOT NULL THEN {{{string.Join(", ", fields)}}} END";

        string In(SqlType field) => $"struct_extract({value}, {Quoted(field.Name)})";

        static SqlType? Find(SqlType type, SqlType field) => type.Children.FirstOrDefault(own => IsSameName(own.Name, field.Name));
    }

    /// <summary>JSON is converted by its text, but DuckDB's own cast also takes true for a number.</summary>
    private string Single(string json, string to)
    {
        var text = $"json_extract_string({json}, '$')";
        return Single(text, Text, to, LostPart.IsInteger(to) ? $"CAST({json} AS {to})" : Cast(text, Text, to));
    }

    private string Single(string value, string from, string to, string converted)
    {
        var checks = string.Concat(Losses(value, from, to).Select(loss => Refuse(loss.Condition, value, loss.Loss)));
        if (from == Text && LostPart.HasDate(to))
            checks += Fail(Matches(value, LostPart.ShortYear), "The value ", value, $" for the column {column.Name} {LostPart.NoYear}");

        return checks is "" ? converted : $"CASE {checks}ELSE {converted} END";
    }
}
