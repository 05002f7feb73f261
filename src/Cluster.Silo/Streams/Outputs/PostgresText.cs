using System.Globalization;
using System.Reflection;
using Cluster.Data.Pipelines;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Values as PostgreSQL reads them from text, whatever the column's type.</summary>
internal static class PostgresText
{
    public static string? Of(object? value) => value switch
    {
        null => null,
        string text => text,
        DateTime moment => moment.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", CultureInfo.InvariantCulture),
        DateTimeOffset moment => moment.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", CultureInfo.InvariantCulture),
        DateOnly day => day.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
        TimeOnly time => time.ToString("HH:mm:ss.FFFFFFF", CultureInfo.InvariantCulture),
        TimeSpan time => string.Create(CultureInfo.InvariantCulture, $"{time.Ticks / TimeSpan.TicksPerMicrosecond} microseconds"),
        IFormattable other => other.ToString(null, CultureInfo.InvariantCulture),
        _ => value.ToString(),
    };

    /// <summary>A table that takes the items, for people to create.</summary>
    public static string CreateTable(string table, IEnumerable<MemberInfo> members) =>
        $"CREATE TABLE {table} ({string.Join(", ", members.Select(ColumnDefinition))});";

    private static string ColumnDefinition(MemberInfo member) =>
        $"{Name(member.Name)} {TypeOf(RecordShape.TypeOf(member))}{(IsRequired(member) ? " NOT NULL" : "")}";

    private static bool IsRequired(MemberInfo member) =>
        RecordShape.TypeOf(member) is var type
            && (type.IsValueType ? Nullable.GetUnderlyingType(type) is null : !CsvColumns.MayLack(member));

    /// <summary>ProductId becomes product_id.</summary>
    private static string Name(string property) =>
        string.Concat(
            property.Select((letter, i) => i > 0 && char.IsUpper(letter) && !char.IsUpper(property[i - 1]) ? $"_{letter}" : $"{letter}"))
            .ToLowerInvariant();

    private static string TypeOf(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return Type.GetTypeCode(type) switch
        {
            _ when type.IsEnum => "text",
            TypeCode.Boolean => "boolean",
            TypeCode.Byte or TypeCode.SByte or TypeCode.Int16 => "smallint",
            TypeCode.UInt16 or TypeCode.Int32 => "integer",
            TypeCode.UInt32 or TypeCode.Int64 => "bigint",
            TypeCode.UInt64 or TypeCode.Decimal => "numeric",
            TypeCode.Single => "real",
            TypeCode.Double => "double precision",
            TypeCode.DateTime => "timestamptz",
            _ when type == typeof(DateTimeOffset) => "timestamptz",
            _ when type == typeof(DateOnly) => "date",
            _ when type == typeof(TimeOnly) => "time",
            _ when type == typeof(TimeSpan) => "interval",
            _ when type == typeof(Guid) => "uuid",
            _ => "text",
        };
    }
}
