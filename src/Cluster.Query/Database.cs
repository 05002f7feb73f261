using System.Globalization;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>
/// A DuckDB instance with a query's limits. Opening one takes longer than most small queries, so after a successful query it is reused for
/// queries with the same limits. Each query has its own connection and leaves no state.
/// </summary>
internal sealed class Database : IDisposable
{
    /// <summary>Parts of queries have fewer threads than others.</summary>
    private const int MaxKept = 2;

    private static readonly List<Database> Kept = [];
    private static Task<DuckDBConnection>? _next;

    private readonly DuckDBConnection _instance;
    private readonly string _settings;
    private bool _isKept;

    private Database(DuckDBConnection instance, string settings) => (_instance, _settings) = (instance, settings);

    /// <summary>Starts opening a database in the background if none is cached.</summary>
    public static void Prepare()
    {
        if (Kept.Count == 0)
            _next ??= Task.Run(OpenEmpty);
    }

    /// <summary>
    /// Returns an in-memory database with locked settings. Disposing it closes it, unless <see cref="Keep"/> was called.
    /// </summary>
    public static Database Open(WorkerRequest request, string folder)
    {
        var settings = string.Create(CultureInfo.InvariantCulture, $"""
            SET memory_limit = '{request.MemoryBytes}B';
            SET threads = {request.Threads};
            SET temp_directory = {SqlText.Quoted(folder)};
            SET max_temp_directory_size = '{request.SpillBytes}B';
            SET GLOBAL partitioned_write_max_open_files = {TableFileWriter.MaxOpen};
            SET GLOBAL partitioned_write_flush_threshold = 131072;
            SET enable_external_file_cache = false;
            SET autoinstall_known_extensions = false;
            SET autoload_known_extensions = false;
            SET allow_community_extensions = false;
            SET allow_persistent_secrets = false;
            SET custom_extension_repository = {SqlText.Quoted(Path.Combine(folder, "none"))};
            SET GLOBAL TimeZone = 'UTC';
            -- with the allowed paths of version {FileGrants.Version}, and with inputs: {request.InputFolder.Length > 0}
            """);
        if (Kept.Find(kept => kept._settings == settings) is { } same)
        {
            Kept.Remove(same);
            same._isKept = false;
            return same;
        }

        var instance = (Interlocked.Exchange(ref _next, null) ?? Task.Run(OpenEmpty)).GetAwaiter().GetResult();
        Run(instance, $"{settings}\n{FileGrants.Settings(folder, request.InputFolder)} SET lock_configuration = true;");
        return new Database(instance, settings);
    }

    /// <summary>Runs statements that have no parameters and return no rows.</summary>
    public static void Run(DuckDBConnection connection, string statements)
    {
        using var command = connection.CreateCommand();
        command.CommandText = statements;
        command.ExecuteNonQuery();
    }

    /// <summary>Runs a query, and reads each of its rows.</summary>
    public static List<T> Rows<T>(
        DuckDBConnection connection, string query, Func<DuckDBDataReader, T> read, params IEnumerable<DuckDBParameter> parameters)
    {
        using var command = connection.CreateCommand();
        command.CommandText = query;
        foreach (var parameter in parameters)
            command.Parameters.Add(new DuckDBParameter(parameter.ParameterName, parameter.Value));

        using var reader = command.ExecuteReader();
        var rows = new List<T>();
        while (reader.Read())
            rows.Add(read(reader));

        return rows;
    }

    /// <summary>Formats a SQL list of string literals.</summary>
    public static string List(IEnumerable<string> texts) => $"[{string.Join(", ", texts.Select(SqlText.Quoted))}]";

    /// <summary>Opens a connection. Its temporary objects are dropped when it closes.</summary>
    public DuckDBConnection Connect()
    {
        var connection = _instance.Duplicate();
        connection.Open();
        return connection;
    }

    /// <summary>Keeps the database for reuse. Do not call this after a failure that may have damaged it.</summary>
    public void Keep()
    {
        _isKept = true;
        Kept.Add(this);
        if (Kept.Count > MaxKept)
        {
            Kept[0]._instance.Dispose();
            Kept.RemoveAt(0);
        }
    }

    public void Dispose()
    {
        if (!_isKept)
            _instance.Dispose();
    }

    private static DuckDBConnection OpenEmpty()
    {
        var connection = new DuckDBConnection("DataSource=:memory:");
        connection.Open();
        PackedWriter.Register(connection);
        PackedReader.Register(connection);
        PostgresNumbers.Register(connection);
        PostgresJson.Register(connection);
        DeletionFilter.Register(connection);
        NumberFunctions.Register(connection);
        ComparisonCheck.Register(connection);
        TimeCast.Register(connection);
        return connection;
    }
}
