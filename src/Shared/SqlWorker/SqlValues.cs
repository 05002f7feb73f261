using System.Collections;
using System.Globalization;
using System.Numerics;

namespace Cluster.Sql.Protocol;

/// <summary>
/// The binary form of a value, for parameters and for cells: a byte for its kind, then the value. Written and read by the query worker and
/// by the client; the silo between them passes the bytes on. Kinds are only ever added.
/// </summary>
internal static class SqlValues
{
    private enum Kind : byte
    {
        Null, False, True, SByte, Byte, Int16, UInt16, Int32, UInt32, Int64, UInt64, BigInteger, Single, Double, Decimal,
        Text, Bytes, DateTime, DateTimeOffset, Date, Time, Duration, Guid, List, Map,
    }

    /// <summary>Writes a value.</summary>
    /// <exception cref="NotSupportedException">The value's type has no encoding.</exception>
    public static void Write(BinaryWriter writer, object? value)
    {
        switch (value)
        {
            case null or DBNull:
                Tag(Kind.Null);
                break;
            case bool flag:
                Tag(flag ? Kind.True : Kind.False);
                break;
            case sbyte number:
                Tag(Kind.SByte);
                writer.Write(number);
                break;
            case byte number:
                Tag(Kind.Byte);
                writer.Write(number);
                break;
            case short number:
                Tag(Kind.Int16);
                writer.Write(number);
                break;
            case ushort number:
                Tag(Kind.UInt16);
                writer.Write(number);
                break;
            case int number:
                Tag(Kind.Int32);
                writer.Write(number);
                break;
            case uint number:
                Tag(Kind.UInt32);
                writer.Write(number);
                break;
            case long number:
                Tag(Kind.Int64);
                writer.Write(number);
                break;
            case ulong number:
                Tag(Kind.UInt64);
                writer.Write(number);
                break;
            case BigInteger number:
                Tag(Kind.BigInteger);
                WriteBytes(writer, number.ToByteArray());
                break;
            case float number:
                Tag(Kind.Single);
                writer.Write(number);
                break;
            case double number:
                Tag(Kind.Double);
                writer.Write(number);
                break;
            case decimal number:
                Tag(Kind.Decimal);
                writer.Write(number);
                break;
            case string text:
                Tag(Kind.Text);
                writer.Write(text);
                break;
            case char letter:
                Tag(Kind.Text);
                writer.Write(letter.ToString());
                break;
            case Enum name:
                Tag(Kind.Text);
                writer.Write(name.ToString());
                break;
            case byte[] bytes:
                Tag(Kind.Bytes);
                WriteBytes(writer, bytes);
                break;
            case DateTime time:
                Tag(Kind.DateTime);
                writer.Write(time.Ticks);
                break;
            case DateTimeOffset time:
                Tag(Kind.DateTimeOffset);
                writer.Write(time.Ticks);
                writer.Write((short)time.TotalOffsetMinutes);
                break;
            case DateOnly date:
                Tag(Kind.Date);
                writer.Write(date.DayNumber);
                break;
            case TimeOnly time:
                Tag(Kind.Time);
                writer.Write(time.Ticks);
                break;
            case TimeSpan duration:
                Tag(Kind.Duration);
                writer.Write(duration.Ticks);
                break;
            case Guid guid:
                Tag(Kind.Guid);
                writer.Write(guid.ToByteArray());
                break;
            case IDictionary map:
                Tag(Kind.Map);
                writer.Write(map.Count);
                foreach (DictionaryEntry entry in map)
                {
                    writer.Write(Convert.ToString(entry.Key, CultureInfo.InvariantCulture) ?? "");
                    Write(writer, entry.Value);
                }

                break;
            case ICollection list:
                Tag(Kind.List);
                writer.Write(list.Count);
                foreach (var item in list)
                    Write(writer, item);

                break;
            default:
                throw new NotSupportedException($"Values of type {value.GetType()} cannot be sent.");
        }

        void Tag(Kind kind) => writer.Write((byte)kind);
    }

    /// <summary>
    /// Reads a value as it was written; lists as <c>List&lt;object?&gt;</c>, structs and maps as <c>Dictionary&lt;string, object?&gt;</c>.
    /// </summary>
    /// <exception cref="InvalidDataException">The bytes are not a value.</exception>
    public static object? Read(BinaryReader reader)
    {
        var kind = (Kind)reader.ReadByte();
        return kind switch
        {
            Kind.Null => null,
            Kind.False => false,
            Kind.True => true,
            Kind.SByte => reader.ReadSByte(),
            Kind.Byte => reader.ReadByte(),
            Kind.Int16 => reader.ReadInt16(),
            Kind.UInt16 => reader.ReadUInt16(),
            Kind.Int32 => reader.ReadInt32(),
            Kind.UInt32 => reader.ReadUInt32(),
            Kind.Int64 => reader.ReadInt64(),
            Kind.UInt64 => reader.ReadUInt64(),
            Kind.BigInteger => new BigInteger(reader.ReadBytes(reader.ReadInt32())),
            Kind.Single => reader.ReadSingle(),
            Kind.Double => reader.ReadDouble(),
            Kind.Decimal => reader.ReadDecimal(),
            Kind.Text => reader.ReadString(),
            Kind.Bytes => reader.ReadBytes(reader.ReadInt32()),
            Kind.DateTime => new DateTime(reader.ReadInt64()),
            Kind.DateTimeOffset => new DateTimeOffset(reader.ReadInt64(), TimeSpan.FromMinutes(reader.ReadInt16())),
            Kind.Date => DateOnly.FromDayNumber(reader.ReadInt32()),
            Kind.Time => new TimeOnly(reader.ReadInt64()),
            Kind.Duration => new TimeSpan(reader.ReadInt64()),
            Kind.Guid => new Guid(reader.ReadBytes(16)),
            Kind.List => ReadList(reader),
            Kind.Map => ReadMap(reader),
            _ => throw new InvalidDataException($"There is no kind of value with the number {(int)kind}."),
        };
    }

    private static List<object?> ReadList(BinaryReader reader)
    {
        var count = reader.ReadInt32();
        var list = new List<object?>(count);
        for (var i = 0; i < count; i++)
            list.Add(Read(reader));

        return list;
    }

    private static Dictionary<string, object?> ReadMap(BinaryReader reader)
    {
        var count = reader.ReadInt32();
        var map = new Dictionary<string, object?>(count);
        for (var i = 0; i < count; i++)
            map[reader.ReadString()] = Read(reader);

        return map;
    }

    private static void WriteBytes(BinaryWriter writer, byte[] bytes)
    {
        writer.Write(bytes.Length);
        writer.Write(bytes);
    }
}
