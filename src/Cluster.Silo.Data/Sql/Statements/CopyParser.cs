using Cluster.Shared;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Parses <c>COPY ... TO</c>, and derives the file's format from its name and the options.</summary>
internal static class CopyParser
{
    /// <summary>The options that affect only the contents of the file. DuckDB checks their values.</summary>
    private static readonly string[] Options =
    [
        "FORMAT", "COMPRESSION", "HEADER", "DELIMITER", "QUOTE", "ESCAPE", "NULLSTR", "DATEFORMAT", "TIMESTAMPFORMAT", "ARRAY",
        "ROW_GROUP_SIZE",
    ];

    /// <summary>Reads what follows the keyword COPY.</summary>
    public static CopyRows Parse(StatementReader reader)
    {
        var query = Source(reader);
        if (reader.Sees("FROM"))
            throw reader.Error("COPY ... FROM is not supported. Use INSERT INTO t BY NAME FROM 'file.csv'.");

        reader.Expect("TO");
        var path = reader.Text();
        if (path.Length == 0 || Path.EndsInDirectorySeparator(path) || path.AsSpan().ContainsAny("*?\0"))
            throw new SqlFailedException($"COPY writes one file, but '{path}' is not a file name. For many files, use CREATE TABLE.");

        var options = new Dictionary<string, string>(StringComparer.Ordinal);
        if (reader.Take("WITH") || reader.Sees("("))
        {
            reader.Names(name => options[OptionName(reader, name)] =
                reader.Next.Text is "," or ")" ? "true" : reader.Next.Kind == SqlTokenKind.Word ? reader.Name() : reader.Text());
        }

        return new CopyRows(path, query, Output(path, options));
    }

    private static SqlQuestion Source(StatementReader reader)
    {
        if (!reader.Take("("))
        {
            var table = DoubleQuotes.Around(reader.TableName());
            var columns = reader.Sees("(") ? string.Join(", ", reader.Names().Select(DoubleQuotes.Around)) : "*";
            return reader.Query($"SELECT {columns} FROM {table}");
        }

        var query = reader.Query(reader.Until(() => reader.Sees(")")));
        reader.Expect(")");
        return query;
    }

    private static string OptionName(StatementReader reader, string name) => name.ToUpperInvariant() switch
    {
        "DELIM" or "SEP" => "DELIMITER",
        "NULL" => "NULLSTR",
        "PARTITION_BY" => throw reader.Error("PARTITION_BY is not supported: COPY writes one file. Use CREATE TABLE ... PARTITIONED BY."),
        var known when Options.Contains(known) => known,
        _ => throw reader.Error($"The option {name} is not supported. COPY has the options {string.Join(", ", Options)}."),
    };

    private static QueryOutput Output(string path, Dictionary<string, string> options)
    {
        var name = path.ToUpperInvariant();
        if (Path.GetExtension(name) is (".GZ" or ".ZST") and var compression)
        {
            options.TryAdd("COMPRESSION", compression == ".GZ" ? "gzip" : "zstd");
            name = name[..^compression.Length];
        }

        var extension = Path.GetExtension(name).TrimStart('.');
        var format = (options.Remove("FORMAT", out var given) ? given.ToUpperInvariant() : extension) switch
        {
            "CSV" => "csv",
            "TSV" when given is null => "csv",
            "JSON" or "JSONL" or "NDJSON" => "json",
            "PARQUET" => QueryOutput.Parquet,
            _ => throw new SqlFailedException(
                $"COPY cannot write '{given ?? path}'. End the name with .csv, .jsonl or .parquet, or give FORMAT csv, json or parquet."),
        };
        if (format == "csv" && extension == "TSV")
            options.TryAdd("DELIMITER", "\t");

        return new QueryOutput { Format = format, Options = options };
    }
}
