using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Reads JSON strings that begin with a day or a month. DuckDB guesses their order, or leaves them to be sorted as text.</summary>
internal static partial class JsonDates
{
    private const string Date = @"\d\d?[/.]\d\d?[/.]\d{4}( \d\d?:\d\d(:\d\d(\.\d{1,6})?)?( [AP]M)?)?";

    private static readonly string[] Times = ["", " %H:%M", " %H:%M:%S", " %H:%M:%S.%f", " %I:%M %p", " %I:%M:%S %p"];

    /// <summary>Of some expressions for lists of strings, those whose strings are mostly dates such as 15/01/2024.</summary>
    public static HashSet<string> Among(DuckDBConnection database, List<string> lists, string rows, bool isWhole)
    {
        if (lists.Count == 0)
            return [];

        var tests = lists.Select(list => $"2 * count_if(regexp_full_match(({list})[1], '{Date}')) > count(({list})[1]) IS TRUE");
        var query = $"SELECT {string.Join(", ", tests)} FROM (FROM {rows}{(isWhole ? "" : $" LIMIT {TableReadings.SampleRows}")})";
        return Database.Rows(database, query, row => lists.Where((_, i) => row.GetBoolean(i)).ToHashSet())[0];
    }

    /// <summary>Returns null if the column does not begin with such a date.</summary>
    public static ColumnReading? Reading(string file, string column, ColumnSurvey survey, ColumnForm form, bool isSampled)
    {
        if (DayOrMonthFirst().Match(survey.NoNumber?.Value ?? "") is not { Success: true, Groups: var parts })
            return null;

        var type = survey.Seen.HasFlag(ColumnSurvey.Traits.Time) ? ColumnReading.Timestamp : "DATE";
        if (isSampled && form.DayFirst is null)
            return ColumnReading.Unsettled(type, file);

        var day = string.Join(parts["mark"].Value, form.DayFirst == false ? ["%m", "%d", "%Y"] : (string[])["%d", "%m", "%Y"]);
        if (form.Doubt is { Kind: DoubtKind.DateOrder } doubt)
        {
            return ColumnReading.Refused(type, $"'{column}' is '{doubt.Value}' in record {doubt.Line} of {file}, "
                + "and no other date tells the order of day, month and year. "
                + $"Give the format: FROM read_json({SqlText.Quoted(file)}, dateformat = '{day}').");
        }

        return form.Kind == ValueKind.Date && parts["year"].Success
            ? ColumnReading.Formatted(type, file, type == "DATE" ? [day] : Array.ConvertAll(Times, time => day + time))
            : ColumnReading.Plain(ColumnReading.Text);
    }

    [GeneratedRegex(@"^\d\d?(?<mark>[-/.])\d\d?\k<mark>(?<year>\d{4})?")]
    private static partial Regex DayOrMonthFirst();
}
