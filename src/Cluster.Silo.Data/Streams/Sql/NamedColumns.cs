using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Silo.Streams.Sql.Sources;
using Cluster.Sql.Protocol;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql;

/// <summary>
/// Cuts the columns that a query names out of checked events, so that DuckDB need not parse the JSON again. Each other column raises
/// <see cref="Unnamed"/> if the query reads it after all, as through a star. Thread-safe.
/// </summary>
internal sealed class NamedColumns
{
    public const string Unnamed = "cluster column not named";

    /// <summary>Each key of an event is compared with each column.</summary>
    private const int MaxColumns = 16;

    private readonly byte[][] _named;
    private readonly string _select;

    private NamedColumns(SqlField[] all, SqlField[] named)
    {
        _named = Array.ConvertAll(named, column => Encoding.UTF8.GetBytes(column.Name));
        _select = string.Join(", ", all.Select(column =>
            (Array.IndexOf(named, column) is >= 0 and var index ? $"events.c{index}" : $"error('{Unnamed}')::VARCHAR")
            + $"::{column.Type} AS {SqlText.Identifier(column.Name)}"));
    }

    /// <summary>Returns null if the query names nested columns, or too many.</summary>
    public static NamedColumns? Of(SqlField[] columns, string query)
    {
        var named = Array.FindAll(columns, column => Regex.IsMatch(
            query, $@"(?<!\w){Regex.Escape(SqlText.Identifier(column.Name)[1..^1])}(?!\w)",
            RegexOptions.IgnoreCase | RegexOptions.CultureInvariant));
        var areFlat = Array.TrueForAll(named, column => new SqlType(column.Type) is { Text: not "JSON", Children: [] });
        return areFlat && named.Length <= MaxColumns ? new(columns, named) : null;
    }

    /// <summary>The query that gives the source's columns.</summary>
    /// <param name="file">Returns the path of what <see cref="Cut"/> gave.</param>
    /// <param name="count">The number of events.</param>
    public string Select(Func<string> file, int count) => $"SELECT {_select} FROM "
        + (_named.Length == 0 ? $"range({count})" : $"read_parquet({SqlText.Quoted(file())}, hive_partitioning = false) events");

    /// <param name="lines">A <see cref="SqlEvent"/> in each line.</param>
    /// <param name="count">The number of lines.</param>
    public TextParquet Cut(ReadOnlySpan<byte> lines, int count)
    {
        var file = new TextParquet(_named.Length, count);
        for (var row = 0; row < count; row++)
        {
            var end = lines.IndexOf((byte)'\n');
            CutRow(lines[..end], row, file);
            lines = lines[(end + 1)..];
        }

        return file;
    }

    /// <summary>Reads a string, and moves past it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ReadOnlySpan<byte> Quoted(ReadOnlySpan<byte> json, scoped ref int at)
    {
        var rest = json[(at + 1)..];
        var length = PlainJson.NextSpecial(rest, 0);
        if (rest[length] != '"')
        {
            var (text, consumed) = Parse(json[at..]);
            at += consumed;
            return text.Span;
        }

        at += length + 2;
        return rest[..length];
    }

    /// <summary>Returns the length of the first value, and its text if it is a string.</summary>
    private static (ReadOnlyMemory<byte> Text, int Length) Parse(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        reader.Read();
        reader.Skip();
        var text = new byte[reader.ValueSpan.Length];
        return (text.AsMemory(0, reader.TokenType == JsonTokenType.String ? reader.CopyString(text) : 0), (int)reader.BytesConsumed);
    }

    private void CutRow(ReadOnlySpan<byte> json, int row, TextParquet file)
    {
        for (var (at, left) = (0, _named.Length); left > 0 && at < json.Length; at++)
        {
            if (json[at] != '"')
                continue;

            var column = Find(Quoted(json, ref at));
            while (json[at] is (byte)':' or (byte)' ')
                at++;

            var (start, first) = (at, json[at]);
            at += first == '"' ? 0
                : first is (byte)'{' or (byte)'[' ? Parse(json[at..]).Length
                : json[at..].IndexOfAny((byte)',', (byte)'}');
            var value = first == '"' ? Quoted(json, ref at) : json[start..at];
            left -= column >= 0 ? 1 : 0;
            if (column >= 0 && first != 'n')
                file.Add(column, row, value);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Find(ReadOnlySpan<byte> key)
    {
        var column = _named.Length - 1;
        while (column >= 0 && !key.SequenceEqual(_named[column]))
            column--;

        return column;
    }
}
