using System.Net;

namespace Cluster.PgWire;

/// <summary>The services that the protocol needs from its host. Expected failures throw <see cref="PgException"/>.</summary>
internal interface IPgBackend
{
    bool NeedsPassword { get; }

    /// <summary>Checks that the user may run SQL, and returns the user name. Runs for each request, because tokens expire.</summary>
    Task<string> AuthorizeAsync(string? password, IPAddress peer, CancellationToken cancellationToken);

    bool Writes(string text);

    /// <summary>Returns the time zone with an IANA name, or null.</summary>
    TimeZoneInfo? FindZone(string name);

    /// <summary>Runs a query, and returns all its rows as a seekable Arrow stream.</summary>
    Task<(Stream Arrow, IReadOnlyList<string> Warnings)> QueryAsync(BoundSql sql, CancellationToken cancellationToken);

    /// <summary>Runs and commits a statement that writes.</summary>
    Task<(string Command, long? Rows, IReadOnlyList<string> Warnings)> WriteAsync(BoundSql sql, CancellationToken cancellationToken);

    /// <summary>Lets the silos read a file during a call, which gets the file's path.</summary>
    Task<T> WithFileAsync<T>(Stream content, Func<string, Task<T>> use, CancellationToken cancellationToken);

    /// <summary>Returns the path for a temporary file in a store. Silos delete such a file after a day.</summary>
    string NewFile(string extension);

    /// <summary>Deletes a temporary file if it can, and never throws.</summary>
    Task DeleteFileAsync(string path);

    /// <summary>Describes a table faster than a query does. Returns no columns if the name is not that of a readable table.</summary>
    Task<List<(string Name, string Type)>> ColumnsOfTableAsync(string name, bool withSourceTypes, CancellationToken cancellationToken);

    /// <summary>Lists the tables, the views and the streams' views. The last have columns only on request.</summary>
    Task<IReadOnlyList<CatalogTable>> ListTablesAsync(bool withColumns, CancellationToken cancellationToken);
}

/// <summary>A table or view. Column types are DuckDB's.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Query">The query of a view; null for a table.</param>
/// <param name="Columns">Its columns, in order.</param>
/// <param name="Error">Why its columns cannot be read, or null.</param>
internal sealed record CatalogTable(
    string Name, string? Query, IReadOnlyList<(string Name, string Type, bool IsNullable)> Columns, string? Error)
{
    /// <summary>The folder of a table, which a later table of the same name does not get.</summary>
    public string? Location { get; init; }

    /// <summary>The latest version of a table.</summary>
    public long? Version { get; init; }
}
