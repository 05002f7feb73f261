using System.Collections;
using System.Globalization;
using System.Numerics;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams.Pipelines;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Writes values as the text that PostgreSQL reads for a type.</summary>
internal sealed class PostgresText
{
    private readonly JsonSerializerOptions _json = EventJson.Create();

    /// <summary>Returns a function from a record to the text of one of its properties, or to null for NULL.</summary>
    /// <exception cref="ResultException">The type cannot hold the property's values.</exception>
    public Func<object, string?> WriterOf(BoundMember member, PostgresType type)
    {
        var write = WriterOf(member.OwnName, member.Type, type);
        return item => member.GetValue(item) is { } value ? write(value) : null;
    }

    private static string? Of(object value) => value switch
    {
        string text => text,
        DateTime moment => moment.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", CultureInfo.InvariantCulture),
        DateTimeOffset moment => moment.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", CultureInfo.InvariantCulture),
        DateOnly day => day.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
        TimeOnly time => time.ToString("HH:mm:ss.FFFFFFF", CultureInfo.InvariantCulture),
        TimeSpan time => string.Create(CultureInfo.InvariantCulture, $"{time.Ticks / TimeSpan.TicksPerMicrosecond} microseconds"),
        IFormattable other => other.ToString(null, CultureInfo.InvariantCulture),
        _ => value.ToString(),
    };

    /// <summary>
    /// A <c>timestamp</c> inside an array or a composite value would drop the offset. The sources read infinity as the maximum, which the
    /// server would round up to the year 10000.
    /// </summary>
    private static string? OfTimestamp(object value) => Of(value switch
    {
        DateTime moment when moment == DateTime.MaxValue => "infinity",
        DateTimeOffset moment when moment == DateTimeOffset.MaxValue => "infinity",
        DateTimeOffset moment => moment.UtcDateTime,
        DateTime { Kind: DateTimeKind.Local } moment => moment.ToUniversalTime(),
        _ => value,
    });

    private static string? Quote(string? text) => text is null
        ? null
        : $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private Func<object, string?> WriterOf(string property, Type source, PostgresType type)
    {
        source = Nullable.GetUnderlyingType(source) ?? source;
        if (source.IsEnum)
        {
            var labels = Enum.GetValues(source).Cast<Enum>().Distinct().ToDictionary(value => value, value =>
                PostgresType.FindLabel(EnumNames.NameOf(value), type.Labels) ?? PostgresType.FindLabel($"{value}", type.Labels));
            return value => labels.GetValueOrDefault((Enum)value) ?? EnumNames.NameOf((Enum)value);
        }

        if (CsvLine.IsValue(source) || source == typeof(BigInteger))
            return type.Name is "timestamp without time zone" or "timestamp with time zone" ? OfTimestamp : Of;

        return type switch
        {
            { IsJson: true } => value => JsonSerializer.Serialize(value, source, _json),
            { Name: "bytea" } when source == typeof(byte[]) => value => $"\\x{Convert.ToHexString((byte[])value)}",
            { Element: { } element } when PostgresType.ElementOf(source) is { } item => ArrayWriterOf(property, item, element),
            { Category: 'C' } when !source.IsAssignableTo(typeof(IEnumerable)) => CompositeWriterOf(source, type),
            _ => throw new ResultException($"The property {property} does not fit the PostgreSQL type {type.Name}. "
                + "Use an array for a list, a composite type for a record, bytea for bytes, or jsonb."),
        };
    }

    private Func<object, string?> ArrayWriterOf(string property, Type source, PostgresType element)
    {
        var write = WriterOf(property, source, element);
        return list =>
            $"{{{string.Join(',', ((IEnumerable)list).Cast<object?>().Select(one => one is null ? "NULL" : Quote(write(one))))}}}";
    }

    private Func<object, string?> CompositeWriterOf(Type source, PostgresType type)
    {
        var (binder, names) = (RecordBinder.Of(source), Array.ConvertAll(type.Fields, field => field.Name));
        var members = binder.Stored.ToDictionary(member => type.Field(member).Name);
        foreach (var computed in binder.Computed.Where(property => ColumnNames.Find(property.NameIn(names), names, out _) >= 0))
            members.TryAdd(type.Field(computed).Name, computed);

        var writers = Array.ConvertAll(
            type.Fields, field => members.TryGetValue(field.Name, out var member) ? WriterOf(member, field.Type) : null);
        return value => $"({string.Join(',', writers.Select(write => Quote(write?.Invoke(value))))})";
    }
}
