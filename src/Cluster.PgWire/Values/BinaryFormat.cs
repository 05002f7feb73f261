using System.Numerics;

namespace Cluster.PgWire;

/// <summary>PostgreSQL's binary format of values.</summary>
internal static class BinaryFormat
{
    /// <summary>A number is sent in groups of four decimal digits.</summary>
    private const int GroupBase = 10_000;
    private const int MaxGroups = 20;
    private const int Negative = 0x4000;

    /// <summary>Writes a value after its length, in binary or as text.</summary>
    public static void WriteValue(MessageWriter writer, object? value, PgType type, bool isBinary)
    {
        if (value is null)
        {
            writer.Int32(-1);
            return;
        }

        var start = writer.BeginValue();
        _ = value switch
        {
            long number when !isBinary => writer.Number(number),
            double number when !isBinary => writer.Number(number),
            _ when !isBinary || type.Name is "text" or "json" => writer.Text(TextFormat.Of(value, type)),
            _ when type.Name == "jsonb" => writer.Byte(1).Text(TextFormat.Of(value)),
            bool flag => writer.Byte(flag ? 1 : 0),
            long number => type.Length switch { 2 => writer.Int16((int)number), 4 => writer.Int32((int)number), _ => writer.Int64(number) },
            float number => writer.Int32(BitConverter.SingleToInt32Bits(number)),
            double number => writer.Int64(BitConverter.DoubleToInt64Bits(number)),
            PgNumber number => WriteNumber(writer, number),
            byte[] bytes => writer.Bytes(bytes),
            string uuid => writer.Bytes(Guid.Parse(uuid).ToByteArray(bigEndian: true)),
            PgDate date => writer.Int32(date.Days),
            PgTime time => writer.Int64(time.Microseconds),
            PgTimestamp time => writer.Int64(time.Microseconds),
            PgInterval interval => writer.Int64(interval.Microseconds).Int32(interval.Days).Int32(interval.Months),
            _ => WriteArray(writer, (List<object?>)value, type.Element!),
        };
        writer.EndValue(start);
    }

    /// <summary>Converts a binary parameter to the text format.</summary>
    public static string ToText(ByteReader reader, PgType type)
    {
        object value = type.Name switch
        {
            "bool" => reader.Byte() != 0,
            "bytea" => reader.Bytes(reader.Remaining).ToArray(),
            "int2" => reader.Int16(),
            "int4" => reader.Int32(),
            "int8" => reader.Int64(),
            "oid" => (uint)reader.Int32(),
            "float4" => BitConverter.Int32BitsToSingle(reader.Int32()),
            "float8" => BitConverter.Int64BitsToDouble(reader.Int64()),
            "numeric" => ReadNumber(reader),
            "date" => new PgDate(reader.Int32()),
            "time" => new PgTime(reader.Int64()),
            "timestamp" or "timestamptz" => new PgTimestamp(reader.Int64(), type.Name == "timestamptz"),
            "interval" => new PgInterval(reader.Int64(), reader.Int32(), reader.Int32()),
            "uuid" => new Guid(reader.Bytes(16).Span, bigEndian: true),
            "jsonb" => reader.Byte() == 1 ? reader.Text(reader.Remaining) : throw Invalid("jsonb must have version 1"),
            _ => type.Element is { } element ? ReadArray(reader, element) : reader.Text(reader.Remaining),
        };
        reader.End();
        return TextFormat.Of(value, type);
    }

    private static MessageWriter WriteArray(MessageWriter writer, List<object?> items, PgType element)
    {
        writer.Int32(Math.Min(items.Count, 1)).Int32(items.Contains(null) ? 1 : 0).Int32(element.Oid);
        if (items.Count > 0)
            writer.Int32(items.Count).Int32(1);

        items.ForEach(item => WriteValue(writer, item, element, isBinary: true));
        return writer;
    }

    private static List<object?> ReadArray(ByteReader reader, PgType element)
    {
        var (dimensions, _, oid) = (reader.Int32(), reader.Int32(), reader.Int32());
        var (count, first) = dimensions == 0 ? (0, 1) : (reader.Int32(), reader.Int32());
        return dimensions is 0 or 1 && first == 1 && oid == element.Oid
            ? ByteReader.List<object?>(count, () => reader.Value() is { } item ? ToText(item, element) : null)
            : throw Invalid($"an array must have one dimension, start at index 1, and have elements of type {element.Name}");
    }

    private static MessageWriter WriteNumber(MessageWriter writer, PgNumber number)
    {
        var fractionGroups = (number.Scale + 3) / 4;
        var groups = new List<int>();
        var rest = BigInteger.Abs(number.Unscaled) * BigInteger.Pow(10, (fractionGroups * 4) - number.Scale);
        for (; !rest.IsZero; rest /= GroupBase)
            groups.Insert(0, (int)(rest % GroupBase));

        var count = groups.FindLastIndex(group => group != 0) + 1;
        var weight = count == 0 ? 0 : groups.Count - fractionGroups - 1;
        writer.Int16(count).Int16(weight).Int16(number.Unscaled.Sign < 0 ? Negative : 0).Int16(number.Scale);
        groups[..count].ForEach(group => writer.Int16(group));
        return writer;
    }

    private static PgNumber ReadNumber(ByteReader reader)
    {
        var (count, weight, sign, scale) = (reader.Int16(), reader.Int16(), reader.Int16(), reader.Int16());
        if (count is < 0 or > MaxGroups || weight is < -MaxGroups or > MaxGroups || scale is < 0 or > 4 * MaxGroups
            || sign is not (0 or Negative))
        {
            throw Parameter.NoDecimal();
        }

        var digits = ByteReader.List(count, reader.Int16).Aggregate(BigInteger.Zero, (sum, group) =>
            group is >= 0 and < GroupBase ? (sum * GroupBase) + group : throw Invalid("a numeric has a digit out of range"));
        var shift = (4 * (weight + 1 - count)) + scale;
        var unscaled = shift < 0 ? digits / BigInteger.Pow(10, -shift) : digits * BigInteger.Pow(10, shift);
        return new PgNumber(sign == Negative ? -unscaled : unscaled, scale);
    }

    private static PgException Invalid(string reason) => new(SqlState.InvalidBinary, $"A binary parameter is invalid: {reason}.");
}
