using System.Globalization;
using System.Text;
using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Normalizes CSV files and workbooks into one file that DuckDB reads correctly.</summary>
internal static class CsvCopy
{
    /// <summary>DuckDB's limit, whose error would name the copy.</summary>
    private const int MaxRowLength = 2_000_000;

    private const string FileNumber = "cluster file";
    private const string Dialect =
        "header = true, delim = ',', quote = '\"', escape = '\"', comment = '', skip = 0, hive_partitioning = false, "
        + "allow_quoted_nulls = false";

    /// <summary>Writes the copy, with the columns of partitions and the number of each row's file, and returns how it is read.</summary>
    /// <param name="database">The query's connection.</param>
    /// <param name="files">The files, all of whose rows have been inspected.</param>
    /// <param name="columns">The table's columns.</param>
    /// <param name="table">The options, and the columns that are read for their targets.</param>
    /// <param name="folder">A folder that is deleted after the query.</param>
    /// <param name="maxBytes">The maximum total size of the copies in that folder.</param>
    /// <exception cref="QueryException">There is no room for the copy, or a file has changed.</exception>
    public static TableReading Write(
        DuckDBConnection database, List<CsvFile> files, List<CsvColumn> columns, FoundFiles table, string folder, long maxBytes)
    {
        var paths = files.ConvertAll(file => file.Saved.Path);
        var partitions = TableReading.Partitions(database, paths, table).Columns;
        var own = columns.FindAll(column => !partitions.Any(key => key.Name.Equals(column.Name, StringComparison.OrdinalIgnoreCase)));
        var readings = own.ConvertAll(column => column.Refusal is { } refusal ? ColumnReading.Refused(column.Type, refusal)
            : column.Typed is { } typed ? new ColumnReading(column.Type, ColumnReading.Text, typed.Of)
            : ColumnReading.Plain(column.Type));
        List<ResultColumn> written =
            [new(FileNumber, "BIGINT"), .. own.Zip(readings, (column, how) => new ResultColumn(column.Name, how.ReadAs)), .. partitions];

        var room = maxBytes - Directory.CreateDirectory(folder).EnumerateFiles("*.csv").Sum(other => other.Length);
        var copy = Path.Combine(folder, $"{Guid.NewGuid():N}.csv");
        using (var writer = new StreamWriter(copy))
        {
            writer.WriteLine(string.Join(',', written.Select(column => Quoted(column.Name))));
            foreach (var (number, file) in files.Index())
            {
                var values = HivePartitions.Of(file.Saved.Path);
                var end = string.Concat(partitions.Select(key =>
                    $",{Quoted(values.FirstOrDefault(value => value.Name == key.Name).Value ?? "")}"));
                WriteRows(file, own, writer, $"{number + 1}", end, room);
            }
        }

        // Let DuckDB detect yes and no among the text columns.
        var open = own.Where(column => column.Typed is null && column.Places.All(place => place.Key.IsLeftToDuckDb(place.Value)))
            .Select(column => column.Name).ToHashSet();
        var guessing = $"FROM read_csv({SqlText.Quoted(copy)}, {Dialect}, sample_size = -1, auto_type_candidates = ['BOOLEAN'], "
            + $"types = {TableReading.Struct(written.Where(column => !open.Contains(column.Name)))})";
        var read = open.Count == 0
            ? written
            : written.Zip(ResultColumns.Of(database, guessing, []), (column, found) => column with { Type = found.Type });
        var selected = own.Zip(readings, (column, how) => (column.Name, how.Value(SqlText.Identifier(column.Name))));
        var options = $"{Dialect}, auto_detect = false, columns = {TableReading.Struct(read)}";
        return new TableReading([new FileGroup([copy], "read_csv", options, TableReading.Select(selected, partitions))])
        {
            IsCopy = true,
            IsDivisible = false,
            FileName = $"{Database.List(paths)}[\"{FileNumber}\"]",
        };
    }

    private static void WriteRows(CsvFile file, List<CsvColumn> columns, StreamWriter writer, string start, string end, long room)
    {
        var path = file.Saved.Path;
        var places = columns.ConvertAll(column => column.Places.GetValueOrDefault(file, int.MaxValue));
        var forms = columns
            .Zip(places, (column, place) => column is { Refusal: null, Type: not ColumnReading.Text } ? file.Form(place) : null)
            .ToArray();
        file.Saved.ReadRows(Write);

        void Write(CsvTokenizer row)
        {
            writer.Write(start);
            var (bytes, line) = (0L, row.Line);
            for (var column = 0; column < forms.Length; column++)
            {
                writer.Write(',');
                if (places[column] >= row.Count || file.Saved.IsDeclaredMissing(row[places[column]]))
                    continue;

                var value = row[places[column]];
                bytes += value.Length;
                writer.Write(forms[column] switch
                {
                    null when value.IsEmpty && row.IsQuoted(places[column]) => "\"\"",
                    null or { Kind: ValueKind.Text, Clock: ClockKind.None } => Quoted(Encoding.UTF8.GetString(value)),
                    { Kind: ValueKind.Empty } => "",
                    var form => Plain(form, value) ?? throw new QueryException(
                        $"{path}, line {line}: '{Encoding.UTF8.GetString(value)}' does not fit column {columns[column].Name}. "
                        + "Correct it, or give the column's type to read_csv."),
                });
            }

            writer.WriteLine(end);
            if (bytes > MaxRowLength)
            {
                throw new QueryException($"{path}, line {line}: the row has more than {MaxRowLength:N0} bytes. Allow it: "
                    + $"FROM read_csv({SqlText.Quoted(path)}, max_line_size = {2 * bytes}).");
            }

            if (writer.BaseStream.Position > room)
            {
                throw new QueryException(
                    $"{path} must be converted, and Cluster:Sql:SpillBytes leaves no room for that. "
                    + "Raise it.");
            }
        }
    }

    private static string? Plain(ColumnForm form, ReadOnlySpan<byte> field) => form.Clock switch
    {
        ClockKind.None => form.ToPlain(field),
        _ when MissingValues.Contains(field) => "",
        ClockKind.TimeOfDay => PlainValues.TimeOfDay(Encoding.UTF8.GetString(field))?.ToString("O", CultureInfo.InvariantCulture),
        _ => PlainValues.Duration(Encoding.UTF8.GetString(field)) is { } span
            ? string.Create(CultureInfo.InvariantCulture,
                $"{(span.Ticks < 0 ? "-" : "")}{(long)span.Duration().TotalHours}:{span:mm\\:ss\\.ffffff}")
            : null,
    };

    private static string Quoted(string text) => text.Length == 0 ? "" : SqlText.Identifier(text);
}
