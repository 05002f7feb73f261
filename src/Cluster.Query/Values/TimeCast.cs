using System.Buffers.Text;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.RegularExpressions;
using DuckDB.NET.Data;
using DuckDB.NET.Native;
using static DuckDB.NET.Native.NativeMethods.LogicalType;
using static DuckDB.NET.Native.NativeMethods.Vectors;

[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]

namespace Cluster.Query;

/// <summary>Replaces DuckDB's cast from text to TIME, which ignores what follows the seconds, and so reads 10:00:00 PM as 10:00.</summary>
internal static unsafe partial class TimeCast
{
    private const long Hour = TimeSpan.MicrosecondsPerHour;

    public static void Register(DuckDBConnection database)
    {
        using var text = DuckDBCreateLogicalType(DuckDBType.Varchar);
        using var time = DuckDBCreateLogicalType(DuckDBType.Time);
        var cast = CreateCast();
        SetSourceType(cast, text);
        SetTargetType(cast, time);
        SetFunction(cast, &Convert);
        var state = RegisterCast(database.NativeConnection, cast);
        DestroyCast(ref cast);
        if (state != 0)
            throw new InvalidOperationException("DuckDB refused the cast to TIME.");
    }

    /// <summary>Returns 1 if all values were converted.</summary>
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static byte Convert(nint call, long count, nint input, nint output)
    {
        var texts = (DuckDBString*)DuckDBVectorGetData(input);
        var times = (long*)DuckDBVectorGetData(output);
        var validity = DuckDBVectorGetValidity(input);
        byte succeeded = 1;
        for (var row = 0L; row < count; row++)
        {
            if (validity is not null && (validity[row / 64] & (1UL << (int)(row % 64))) == 0)
            {
                DuckDBVectorEnsureValidityWritable(output);
                DuckDBVectorGetValidity(output)[row / 64] &= ~(1UL << (int)(row % 64));
                continue;
            }

            var text = new ReadOnlySpan<byte>((texts + row)->Data, (int)(texts + row)->Length);
            if ((ReadPlain(text) ?? Read(Encoding.UTF8.GetString(text))) is { } time)
            {
                times[row] = time;
                continue;
            }

            SetRowError(call, $"\"{Encoding.UTF8.GetString(text)}\" is not a time. Write it as in 22:30:00 or 10:30 PM.", row, output);
            succeeded = 0;
        }

        return succeeded;
    }

    private static long? ReadPlain(ReadOnlySpan<byte> text)
    {
        var beginsWithHours = text.IndexOf((byte)':') is 1 or 2 && !text.Contains((byte)'-');
        return beginsWithHours && Utf8Parser.TryParse(text, out TimeSpan time, out var length, 'c') && length == text.Length
            ? time.Ticks / TimeSpan.TicksPerMicrosecond
            : null;
    }

    private static long? Read(string text)
    {
        if (TwelveHours().Match(text) is not { Success: true, Groups: var parts })
            return ReadAsDuckDb(text);

        var time = ReadAsDuckDb(parts[1].Value.Contains(':') ? parts[1].Value : $"{parts[1].Value}:00");
        return (parts[2].Value, time / Hour) switch
        {
            ("a" or "A", < 13) => time % (12 * Hour),
            ("p" or "P", > 0 and < 24) => (time % (12 * Hour)) + (12 * Hour),
            _ => null,
        };
    }

    /// <summary>The cast of a single value is always the built-in one. It gives the least integer if it fails.</summary>
    private static long? ReadAsDuckDb(string text)
    {
        if (!text.Contains(':'))
            return null;

        var value = CreateText(text);
        var time = GetTime(value);
        DestroyValue(ref value);
        return time >= 0 ? time : null;
    }

    [GeneratedRegex(@"^(.*\d)\s*([ap])\.? ?m\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex TwelveHours();

    [LibraryImport("duckdb", EntryPoint = "duckdb_create_cast_function")]
    private static partial nint CreateCast();

    [LibraryImport("duckdb", EntryPoint = "duckdb_cast_function_set_source_type")]
    private static partial void SetSourceType(nint cast, SafeHandle type);

    [LibraryImport("duckdb", EntryPoint = "duckdb_cast_function_set_target_type")]
    private static partial void SetTargetType(nint cast, SafeHandle type);

    [LibraryImport("duckdb", EntryPoint = "duckdb_cast_function_set_function")]
    private static partial void SetFunction(nint cast, delegate* unmanaged[Cdecl]<nint, long, nint, nint, byte> function);

    [LibraryImport("duckdb", EntryPoint = "duckdb_register_cast_function")]
    private static partial int RegisterCast(SafeHandle connection, nint cast);

    [LibraryImport("duckdb", EntryPoint = "duckdb_destroy_cast_function")]
    private static partial void DestroyCast(ref nint cast);

    [LibraryImport("duckdb", EntryPoint = "duckdb_cast_function_set_row_error", StringMarshalling = StringMarshalling.Utf8)]
    private static partial void SetRowError(nint call, string error, long row, nint output);

    [LibraryImport("duckdb", EntryPoint = "duckdb_create_varchar", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint CreateText(string text);

    [LibraryImport("duckdb", EntryPoint = "duckdb_get_time")]
    private static partial long GetTime(nint value);

    [LibraryImport("duckdb", EntryPoint = "duckdb_destroy_value")]
    private static partial void DestroyValue(ref nint value);
}
