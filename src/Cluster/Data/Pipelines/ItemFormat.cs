using System.Buffers;
using System.Globalization;
using System.Linq.Expressions;
using System.Text.Json;
using Cluster.Shared;

namespace Cluster.Data.Pipelines;

/// <summary>How the items of a pipeline's result are written.</summary>
internal abstract class ItemFormat<T>
{
    /// <summary>Writes the header that precedes the first item.</summary>
    public virtual void Begin(RowWriter to)
    {
    }

    public abstract void Write(RowWriter to, T item);
}

/// <summary>The formats by the names that they have in plans.</summary>
internal static class ItemFormats
{
    public const string Csv = "csv";
    public const string Json = "json";

    /// <summary>CSV for spreadsheets.</summary>
    public const string EscapedCsv = "csv-escaped";

    /// <summary>Written by the silos, which have the library for it.</summary>
    public const string Parquet = "parquet";

    /// <summary>
    /// Rows for the program, in compressed pages. The job's result holds the attempt that has stored the pages (8 bytes), their number
    /// (4 bytes), and the last page itself.
    /// </summary>
    public const string Pages = "pages";

    /// <exception cref="CannotTravelException">The format does not support the item type.</exception>
    public static void Check<T>(string? name)
    {
        if (name == Parquet)
            Columns.ThrowIfNoParquet(typeof(T));
        else
            Of<T>(name);

        if (name is Csv or EscapedCsv or Parquet)
            Columns.ThrowIfAnyIsLeftOut(typeof(T), hasDurations: name != Parquet);
    }

    /// <exception cref="CannotTravelException">The format does not support the item type.</exception>
    public static ItemFormat<T> Of<T>(string? name) => name switch
    {
        Csv or EscapedCsv => new CsvFormat<T>(escapeFormulas: name == EscapedCsv),
        Json => new JsonFormat<T>(),
        _ => new RowFormat<T>(),
    };
}

/// <summary>Rows for the program that runs the pipeline.</summary>
internal sealed class RowFormat<T> : ItemFormat<T>
{
    private readonly Codec<T> _rows = new CodecSet(forKeys: false).Get<T>();

    public override void Write(RowWriter to, T item) => _rows.Write(to, item);
}

/// <summary>Writes one JSON value per line.</summary>
internal sealed class JsonFormat<T> : ItemFormat<T>
{
    private readonly JsonSerializerOptions _options = RecordJson.Create();

    // Validates the type: if it has a codec, it can be written and read back.
    public JsonFormat() => new CodecSet(forKeys: false).Get<T>();

    public override void Write(RowWriter to, T item)
    {
        to.Write(JsonSerializer.SerializeToUtf8Bytes(item, _options));
        to.Write((byte)'\n');
    }
}

/// <summary>Writes a header row and then one row per item, with a comma-separated field for each property.</summary>
internal sealed class CsvFormat<T> : ItemFormat<T>
{
    private readonly IReadOnlyList<string> _titles;
    private readonly Action<CsvLine, T> _write;
    private readonly CsvLine _line;

    /// <summary>Creates the format. If a file has a header already, that decides which computed properties are written.</summary>
    public CsvFormat(bool escapeFormulas, string[]? header = null)
    {
        _line = new CsvLine(escapeFormulas);
        var line = Expression.Parameter(typeof(CsvLine));
        var item = Expression.Parameter(typeof(T));
        if (CsvLine.IsValue(typeof(T)))
        {
            _titles = ["Value"];
            _write = (line, value) => line.Add(value);
            return;
        }

        var columns = new Columns(typeof(T), hasDurations: true);
        var members = columns.All.ToArray();
        var kept = header is null ? [] : BoundMember.Match(header, Array.ConvertAll(members, member => member.NameIn(header)));
        var continues = header is not null && Enumerable.Range(0, columns.Stored.Count).All(place => kept.Contains(place));
        _titles = continues ? header! : Array.ConvertAll(members, member => member.Name);
        var values = (continues ? kept.Select(place => members.ElementAtOrDefault(place)) : members)
            .Select(member => member?.Reading(item) ?? Expression.Default(typeof(string)));
        _write = Expression.Lambda<Action<CsvLine, T>>(
            Expression.Block(values.Select(value => Expression.Call(line, nameof(CsvLine.Add), [value.Type], value))),
            line,
            item).Compile();
    }

    public override void Begin(RowWriter to)
    {
        foreach (var title in _titles)
            _line.Add(title);

        _line.End(to);
    }

    public override void Write(RowWriter to, T item)
    {
        _write(_line, item);
        _line.End(to);
    }
}

/// <summary>The columns of a file that items are written to.</summary>
internal sealed class Columns
{
    private readonly BoundMember? _leftOut;

    /// <exception cref="CannotTravelException">A stored property is not a scalar, or the type has state that no property shows.</exception>
    public Columns(Type type, bool hasDurations = false)
    {
        _ = RecordShape.Of(type);
        var binder = RecordBinder.Of(type);
        Stored = binder.Stored;
        if (Stored.FirstOrDefault(member => !CsvLine.IsValue(member.Type)) is { } nested)
        {
            throw new CannotTravelException(type,
                $"its property {nested.OwnName} has several values, which do not fit into a column. "
                + "Select its parts before, or write JSON.");
        }

        Computed = [.. binder.Computed.Where(member => CsvLine.IsValue(member.Type) && (hasDurations || !IsDuration(member.Type)))];
        _leftOut = binder.Computed.Except(Computed).FirstOrDefault();
    }

    /// <summary>The members that hold an item's state.</summary>
    public IReadOnlyList<BoundMember> Stored { get; }

    /// <summary>The other public properties that fit into a column.</summary>
    public IReadOnlyList<BoundMember> Computed { get; }

    public IEnumerable<BoundMember> All => Stored.Concat(Computed);

    /// <summary>Checks the items of a job, or of a stream's new output. A stream's existing output keeps its columns.</summary>
    /// <exception cref="CannotTravelException">A computed property does not fit into a column.</exception>
    public static void ThrowIfAnyIsLeftOut(Type type, bool hasDurations)
    {
        if (!CsvLine.IsValue(type) && new Columns(type, hasDurations)._leftOut is { } member)
        {
            throw new CannotTravelException(
                type, $"its computed property {member.OwnName} does not fit into a column. Select its parts, or mark it [JsonIgnore].");
        }
    }

    /// <exception cref="CannotTravelException">The items cannot be rows of a Parquet file.</exception>
    public static void ThrowIfNoParquet(Type type)
    {
        var types = CsvLine.IsValue(type) ? [type] : new Columns(type).Stored.Select(member => member.Type).ToArray();
        if (types.Any(IsDuration))
            throw new CannotTravelException(typeof(TimeSpan), "Parquet has no columns of durations. Select a number, as TotalSeconds.");
    }

    private static bool IsDuration(Type type) => (Nullable.GetUnderlyingType(type) ?? type) == typeof(TimeSpan);
}

/// <summary>
/// Builds a CSV line that follows RFC 4180, except that it ends in a line feed. Numbers and dates use the invariant culture.
/// </summary>
/// <remarks>Null is an empty field, and an empty string is <c>""</c>.</remarks>
internal sealed class CsvLine(bool escapeFormulas)
{
    private const string Moment = "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK";

    /// <summary>Includes all common separators, because a spreadsheet may use semicolons and other readers auto-detect them.</summary>
    private static readonly SearchValues<char> NeedQuotes = SearchValues.Create(",;\t|\"\r\n");

    private static readonly HashSet<Type> OtherValues =
    [
        typeof(string), typeof(decimal), typeof(Guid),
        typeof(DateTime), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
    ];

    private readonly RowWriter _text = new();

    public static bool IsValue(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return type.IsPrimitive || type.IsEnum || OtherValues.Contains(type);
    }

    public void Add<T>(T value)
    {
        Span<byte> digits = stackalloc byte[32];
        if (value is double number && number.TryFormat(digits, out var length, provider: CultureInfo.InvariantCulture))
            _text.Write(digits[..length]);
        else
            _text.WriteText(Format(value));
        _text.Write((byte)',');
    }

    public void End(RowWriter to)
    {
        to.Write(_text.Written[..Math.Max(0, _text.Length - 1)]);
        to.Write((byte)'\n');
        _text.Length = 0;
    }

    private string Format<T>(T value) => value switch
    {
        null => "",
        string text => Field(text),
        char letter => Field(letter.ToString()),
        Enum names => Quoted(EnumNames.NameOf(names)),
        bool isTrue => isTrue ? "true" : "false",
        DateTime moment => moment.ToString(Moment, CultureInfo.InvariantCulture),
        DateTimeOffset moment => moment.ToString(Moment, CultureInfo.InvariantCulture),
        DateOnly day => day.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
        TimeOnly time => time.ToString("HH:mm:ss.FFFFFFF", CultureInfo.InvariantCulture),
        IFormattable other => other.ToString(null, CultureInfo.InvariantCulture),
        _ => value.ToString() ?? "",
    };

    private string Field(string text) => Quoted(escapeFormulas ? SpreadsheetText.Escape(text) : text);

    /// <summary>Readers drop the spaces around a value unless it is quoted.</summary>
    private static string Quoted(string text)
    {
        var isEmptyOrPadded = text.Length == 0 || char.IsWhiteSpace(text[0]) || char.IsWhiteSpace(text[^1]);
        return isEmptyOrPadded || text.AsSpan().ContainsAny(NeedQuotes) ? DoubleQuotes.Around(text) : text;
    }
}
