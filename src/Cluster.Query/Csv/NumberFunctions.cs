using System.Buffers.Text;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Cluster.Formats;
using DuckDB.NET.Data;
using DuckDB.NET.Native;
using static DuckDB.NET.Native.NativeMethods.DataChunks;
using static DuckDB.NET.Native.NativeMethods.LogicalType;
using static DuckDB.NET.Native.NativeMethods.ScalarFunction;
using static DuckDB.NET.Native.NativeMethods.Vectors;
using Traits = Cluster.Formats.ColumnSurvey.Traits;

namespace Cluster.Query;

/// <summary>
/// SQL functions that read a field as a number by the shared rules, and fail if the type would not keep it, as for 007 or 20 digits. The
/// same checks in SQL would cost more than DuckDB's conversion. The arguments are the field, whether it has a decimal comma, and the error.
/// </summary>
internal static unsafe class NumberFunctions
{
    public const string Integer = "cluster_read_integer";
    public const string Double = "cluster_read_double";

    /// <summary>Returns true for a text, and fails if it has spaces around it.</summary>
    public const string Unpadded = "cluster_check_unpadded";

    /// <summary>A double keeps all digits of a number that is no longer than this.</summary>
    private const int ShortLength = 15;

    private interface IParser<T>
    {
        static abstract bool TryParse(ReadOnlySpan<byte> field, bool comma, out T value);
    }

    public static void Register(DuckDBConnection database)
    {
        Register(database, Integer, DuckDBType.BigInt, &ReadIntegers);
        Register(database, Double, DuckDBType.Double, &ReadDoubles);
        Register(database, Unpadded, DuckDBType.Boolean, &CheckTexts);
    }

    private static void Register(
        DuckDBConnection database, string name, DuckDBType returned, delegate* unmanaged[Cdecl]<nint, nint, nint, void> callback)
    {
        using var text = DuckDBCreateLogicalType(DuckDBType.Varchar);
        using var boolean = DuckDBCreateLogicalType(DuckDBType.Boolean);
        using var result = DuckDBCreateLogicalType(returned);
        var function = DuckDBCreateScalarFunction();
        DuckDBScalarFunctionSetName(function, name);
        DuckDBScalarFunctionAddParameter(function, text);
        DuckDBScalarFunctionAddParameter(function, boolean);
        DuckDBScalarFunctionAddParameter(function, text);
        DuckDBScalarFunctionSetReturnType(function, result);
        DuckDBScalarFunctionSetFunction(function, callback);
        var state = DuckDBRegisterScalarFunction(database.NativeConnection, function);
        DuckDBDestroyScalarFunction(ref function);
        if (state != DuckDBState.Success)
            throw new InvalidOperationException($"DuckDB refused the function {name}.");
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void ReadIntegers(nint call, nint arguments, nint result) => Read<long, Integers>(call, arguments, result);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void ReadDoubles(nint call, nint arguments, nint result) => Read<double, Doubles>(call, arguments, result);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void CheckTexts(nint call, nint arguments, nint result) => Read<bool, Texts>(call, arguments, result);

    // A worker may run only one query, which must not wait for tiered compilation.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Read<T, TParser>(nint call, nint arguments, nint result)
        where T : unmanaged
        where TParser : IParser<T>
    {
        using var chunk = new DuckDBDataChunk(arguments);
        var (input, signs, error) =
            (DuckDBDataChunkGetVector(chunk, 0), DuckDBDataChunkGetVector(chunk, 1), DuckDBDataChunkGetVector(chunk, 2));
        var fields = (DuckDBString*)DuckDBVectorGetData(input);
        var validity = DuckDBVectorGetValidity(input);
        var values = (T*)DuckDBVectorGetData(result);
        var comma = *(byte*)DuckDBVectorGetData(signs) != 0;
        var count = (int)DuckDBDataChunkGetSize(chunk);
        if (validity is not null)
        {
            DuckDBVectorEnsureValidityWritable(result);
            new Span<ulong>(validity, (count + 63) / 64).CopyTo(new Span<ulong>(DuckDBVectorGetValidity(result), (count + 63) / 64));
        }

        for (var row = 0; row < count; row++)
        {
            if (IsValid(validity, row) && !TParser.TryParse(Bytes(fields + row), comma, out values[row]))
            {
                var messages = (DuckDBString*)DuckDBVectorGetData(error);
                var message = IsValid(DuckDBVectorGetValidity(error), row) ? Bytes(messages + row) : [];
                DuckDBScalarFunctionSetError(call, Encoding.UTF8.GetString(message));
                return;
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsValid(ulong* validity, int row) => validity is null || ((validity[row >> 6] >> row) & 1) != 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ReadOnlySpan<byte> Bytes(DuckDBString* text) => new(text->Data, *(int*)text);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool MayBeCode(ReadOnlySpan<byte> field) => field is [(byte)'0', >= (byte)'0', ..] or [(byte)'+', ..];

    /// <summary>Reads any other number that has no unit, is no code, and whose digits a double keeps.</summary>
    private static bool TryParseRare(ReadOnlySpan<byte> field, bool comma, Traits refused, out double value)
    {
        var survey = new ColumnSurvey();
        survey.See(field, line: 0);
        var hasOtherSign = (comma ? survey.OnlyPoint : survey.OnlyComma ?? survey.UnclearComma) is not null;
        var isKept = (survey.Seen & (refused | Traits.Code | Traits.ManyDigits)) == 0;
        return NumberText.TryParse(field, comma, out value) && isKept && !hasOtherSign;
    }

    private readonly struct Integers : IParser<long>
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static bool TryParse(ReadOnlySpan<byte> field, bool comma, out long value)
        {
            if (Utf8Parser.TryParse(field, out value, out var length) && length == field.Length && !MayBeCode(field))
                return true;

            var fraction = comma ? Traits.FractionByComma : Traits.FractionByPoint;
            var fits = TryParseRare(field, comma, fraction | Traits.BeyondDouble, out var number);
            value = (long)number;
            return fits;
        }
    }

    private readonly struct Texts : IParser<bool>
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static bool TryParse(ReadOnlySpan<byte> field, bool comma, out bool value) =>
            value = field is not ([(byte)' ', ..] or [.., (byte)' ']);
    }

    private readonly struct Doubles : IParser<double>
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static bool TryParse(ReadOnlySpan<byte> field, bool comma, out double value) =>
            (field.Length <= ShortLength && !MayBeCode(field) && NumberText.TryParseShort(field, comma ? (byte)',' : (byte)'.', out value))
            || TryParseRare(field, comma, Traits.None, out value);
    }
}
