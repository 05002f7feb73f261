using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using DuckDB.NET.Native;
using static DuckDB.NET.Native.NativeMethods.LogicalType;
using static DuckDB.NET.Native.NativeMethods.Vectors;

namespace Cluster.Query;

/// <summary>
/// Copies values between DuckDB's vectors and bytes. It keeps their bits and never interprets them, so no value can change.
/// </summary>
/// <param name="Type">The column's type.</param>
/// <param name="Width">The bytes of a value in a vector.</param>
/// <param name="Digits">The precision of a decimal.</param>
/// <param name="Scale">The scale of a decimal.</param>
internal sealed unsafe partial record PackedColumn(DuckDBType Type, int Width, byte Digits = 0, byte Scale = 0)
{
    /// <summary>The capacity of DuckDB's vectors.</summary>
    public const int MaxRows = 2048;

    /// <summary>Integers are read and written eight bytes at a time, so a buffer needs this much room after the last one.</summary>
    public const int Padding = sizeof(long);

    private const int MaxInlineBytes = 12;
    private const int RunHeaderBytes = 1 + sizeof(long);

    private bool IsString => Type is DuckDBType.Varchar or DuckDBType.Blob;

    /// <summary>A 128-bit value is packed as two integers.</summary>
    private int Words => Width > sizeof(long) ? 2 : 1;

    /// <summary>Returns null for a type that cannot be packed, such as a list.</summary>
    public static PackedColumn? Of(string type) => type switch
    {
        "BOOLEAN" or "TINYINT" or "UTINYINT" => Named(type, 1),
        "SMALLINT" or "USMALLINT" => Named(type, 2),
        "INTEGER" or "UINTEGER" or "FLOAT" or "DATE" => Named(type, 4),
        "BIGINT" or "UBIGINT" or "DOUBLE" or "TIME" or "TIMESTAMP" or "TIMESTAMP_NS" => Named(type, 8),
        "HUGEINT" or "UHUGEINT" or "INTERVAL" or "VARCHAR" or "BLOB" => Named(type, 16),
        "UUID" => new(DuckDBType.Uuid, 16),
        ColumnReading.TimestampWithZone => new(DuckDBType.TimestampTz, 8),
        _ when type.Split('(', ',', ')') is ["DECIMAL", var digits, var scale, ""] =>
            OfDecimal(byte.Parse(digits, CultureInfo.InvariantCulture), byte.Parse(scale, CultureInfo.InvariantCulture)),
        _ => null,
    };

    public DuckDBLogicalType CreateType() => Digits > 0 ? DuckDBCreateDecimalType(Digits, Scale) : DuckDBCreateLogicalType(Type);

    /// <summary>Appends some rows of a flat vector. <paramref name="scratch"/> has an item for each of them.</summary>
    public void Write(nint vector, ReadOnlySpan<ushort> rows, Span<long> scratch, ArrayBufferWriter<byte> output)
    {
        var data = DuckDBVectorGetData(vector);
        var validity = DuckDBVectorGetValidity(vector);
        output.Write([validity is null ? (byte)0 : (byte)1]);
        if (validity is not null)
        {
            scratch.Fill(1);
            Pack(scratch, rows, validity, output);
        }

        if (IsString)
        {
            // A string's 16 bytes begin with its length.
            Gather((uint*)data, 4, rows, scratch);
            Pack(scratch, rows, validity, output);
            for (var i = 0; i < rows.Length; i++)
                output.Write(new ReadOnlySpan<byte>(((DuckDBString*)data + rows[i])->Data, checked((int)scratch[i])));
            return;
        }

        for (var word = 0; word < Words; word++)
        {
            if (Width == 1)
                Gather((sbyte*)data, 1, rows, scratch);
            else if (Width == 2)
                Gather((short*)data, 1, rows, scratch);
            else if (Width == 4)
                Gather((int*)data, 1, rows, scratch);
            else
                Gather((long*)data + word, Words, rows, scratch);
            Pack(scratch, rows, validity, output);
        }
    }

    /// <summary>Fills a vector from row <paramref name="first"/> on, with a row for each item of <paramref name="scratch"/>.</summary>
    public void Read(ref ReadOnlySpan<byte> input, nint vector, int first, scoped Span<long> scratch)
    {
        var data = (byte*)DuckDBVectorGetData(vector) + (first * Width);
        var hasValidity = input[0] != 0;
        input = input[1..];
        if (hasValidity)
        {
            Unpack(ref input, scratch);
            DuckDBVectorEnsureValidityWritable(vector);
            var validity = DuckDBVectorGetValidity(vector);
            for (var i = 0; i < scratch.Length; i++)
                validity[(first + i) / 64] &= ~((ulong)(1 - scratch[i]) << ((first + i) % 64));
        }

        for (var word = 0; word < (IsString ? 1 : Words); word++)
        {
            Unpack(ref input, scratch);
            if (IsString)
                ReadStrings(ref input, vector, first, scratch);
            else if (Width == 1)
                Scatter(scratch, (sbyte*)data, 1);
            else if (Width == 2)
                Scatter(scratch, (short*)data, 1);
            else if (Width == 4)
                Scatter(scratch, (int*)data, 1);
            else
                Scatter(scratch, (long*)data + word, Words);
        }
    }

    private static PackedColumn Named(string type, int width) => new(
        Enum.Parse<DuckDBType>(type[0] == 'U' ? $"Unsigned{type[1..]}" : type.Replace("_", "", StringComparison.Ordinal), ignoreCase: true),
        width);

    private static PackedColumn OfDecimal(byte digits, byte scale) =>
        new(DuckDBType.Decimal, digits switch { <= 4 => 2, <= 9 => 4, <= 18 => 8, _ => 16 }, digits, scale);

    private static void ReadStrings(ref ReadOnlySpan<byte> input, nint vector, int first, scoped ReadOnlySpan<long> lengths)
    {
        var strings = (DuckDBString*)DuckDBVectorGetData(vector) + first;
        for (var i = 0; i < lengths.Length; i++)
        {
            var text = input[..(int)lengths[i]];
            input = input[text.Length..];
            if (text.Length > MaxInlineBytes)
            {
                AssignString(vector, first + i, text, text.Length);
                continue;
            }

            // DuckDB compares all 16 bytes of a short string.
            strings[i] = default;
            strings[i].value.inlined.length = (uint)text.Length;
            text.CopyTo(new Span<byte>(strings[i].value.inlined.inlined, MaxInlineBytes));
        }
    }

    private static void Gather<T>(T* data, int step, ReadOnlySpan<ushort> rows, Span<long> values)
        where T : unmanaged, IBinaryInteger<T>
    {
        for (var i = 0; i < rows.Length; i++)
            values[i] = long.CreateTruncating(data[rows[i] * step]);
    }

    private static void Scatter<T>(ReadOnlySpan<long> values, T* data, int step)
        where T : unmanaged, IBinaryInteger<T>
    {
        for (var i = 0; i < values.Length; i++)
            data[i * step] = T.CreateTruncating(values[i]);
    }

    /// <summary>Writes the smallest value, and each one's distance from it in as few bytes as the largest needs. NULLs become 0.</summary>
    private static void Pack(Span<long> values, ReadOnlySpan<ushort> rows, ulong* validity, ArrayBufferWriter<byte> output)
    {
        for (var i = 0; validity is not null && i < rows.Length; i++)
            values[i] *= (long)(validity[rows[i] / 64] >> (rows[i] % 64)) & 1;
        var (min, max) = (long.MaxValue, long.MinValue);
        foreach (var value in values)
            (min, max) = (Math.Min(min, value), Math.Max(max, value));

        var width = sizeof(long) - (BitOperations.LeadingZeroCount((ulong)(max - min)) / 8);
        var bytes = output.GetSpan(RunHeaderBytes + (width * values.Length) + Padding);
        bytes[0] = (byte)width;
        BinaryPrimitives.WriteInt64LittleEndian(bytes[1..], min);
        for (var i = 0; i < values.Length; i++)
            BinaryPrimitives.WriteInt64LittleEndian(bytes.Slice(RunHeaderBytes + (i * width), sizeof(long)), values[i] - min);
        output.Advance(RunHeaderBytes + (width * values.Length));
    }

    private static void Unpack(ref ReadOnlySpan<byte> input, scoped Span<long> values)
    {
        var (width, min) = (input[0], BinaryPrimitives.ReadInt64LittleEndian(input[1..]));
        var mask = width == sizeof(long) ? -1 : (1L << (8 * width)) - 1;
        var bytes = input[RunHeaderBytes..];
        for (var i = 0; i < values.Length; i++)
            values[i] = min + (BinaryPrimitives.ReadInt64LittleEndian(bytes.Slice(i * width, sizeof(long))) & mask);
        input = bytes[(width * values.Length)..];
    }

    /// <summary>Copies a string without checking its encoding again.</summary>
    [LibraryImport("duckdb", EntryPoint = "duckdb_unsafe_vector_assign_string_element_len")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void AssignString(nint vector, long row, ReadOnlySpan<byte> text, long length);
}
