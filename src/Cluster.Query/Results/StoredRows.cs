using System.Globalization;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>The rows that a part of a query reads from earlier parts, and those that it stores for later ones.</summary>
internal sealed class StoredRows : IDisposable
{
    private const string All = "cluster rows";

    private static readonly TimeSpan SizeChecks = TimeSpan.FromMilliseconds(50);

    private readonly WorkerRequest _request;
    private readonly string _given;
    private bool _isGiven;

    private StoredRows(WorkerRequest request, string spillFolder) =>
        (_request, Folder, _given) = (request, Path.Combine(spillFolder, WorkerRequest.StoredFolder), Path.Combine(
            spillFolder, string.Create(CultureInfo.InvariantCulture, $"given-{Guid.NewGuid():N}")));

    /// <summary>The folder for the request's temporary files.</summary>
    public string Folder { get; }

    /// <summary>Prepares the folders for a request's files.</summary>
    public static StoredRows Prepare(WorkerRequest request, string spillFolder)
    {
        var rows = new StoredRows(request, spillFolder);
        if (request.Slice.Length > 0)
            Directory.CreateDirectory(rows.Folder);

        if (request.StoreAs.Count > 0)
            Directory.CreateDirectory(rows._given);

        return rows;
    }

    /// <summary>Attaches the stored rows that the query reads. The caller must detach them.</summary>
    public RowFiles Attach(DuckDBConnection database)
    {
        var files = new RowFiles();
        var where = _request.OnlyBucket < 0 ? "" : InBucket(_request.OnlyBucket);
        foreach (var table in _request.Stored.GroupBy(file => file.Table, file => file.Path))
        {
            var rows = PackedReader.Reading([.. table], _request.OnlyBucket) ?? $"FROM ({files.Read(database, [.. table])}) {where}";
            Database.Run(database, $"CREATE TEMP VIEW {SqlText.Identifier(table.Key)} AS {rows}");
        }

        return files;
    }

    /// <summary>Runs a query and stores its rows. The caller owns the returned files.</summary>
    /// <param name="database">The query's connection.</param>
    /// <param name="command">Has the parameters of the query.</param>
    /// <param name="text">The query.</param>
    /// <exception cref="QueryException">The rows exceed <see cref="WorkerRequest.StoreBytes"/>.</exception>
    public IReadOnlyList<string> Store(DuckDBConnection database, DuckDBCommand command, string text)
    {
        var limit = new FolderLimit(_given, _request.StoreBytes, SizeChecks,
            $"A part of the query gives more than {_request.StoreBytes >> 20:N0} MiB (Cluster:Sql:SpillBytes or MaxResultBytes).");
        var rows = $"SELECT * FROM ({text}) AS query({string.Join(", ", _request.StoreAs.Select(SqlText.Identifier))})";
        var files = limit.Run(
            command, () => _request.Buckets == 1 ? [Write(database, command, rows, areMany: false)] : Divide(database, command, rows));
        _isGiven = true;
        return files;
    }

    public void Dispose()
    {
        PackedReader.EndQuery();
        foreach (var folder in new[] { Folder, _isGiven ? "" : _given }.Where(Directory.Exists))
            Disk.DeleteFolder(folder);
    }

    private static string InBucket(int bucket) =>
        string.Create(CultureInfo.InvariantCulture, $"WHERE \"{WorkerRequest.Bucket}\" = {bucket}");

    private List<string> Divide(DuckDBConnection database, DuckDBCommand command, string rows)
    {
        var columns = ResultColumns.Of(database, rows, command.Parameters.Cast<DuckDBParameter>()).SkipLast(1).ToList();
        if (PackedWriter.CanPack(columns))
            return new PackedWriter(columns, _request.Buckets, _given).Write(command, rows, _request.FewRows);

        command.CommandText = $"CREATE TEMP TABLE \"{All}\" AS {rows}";
        command.ExecuteNonQuery();
        command.Parameters.Clear();
        command.CommandText = $"SELECT count(*) FROM \"{All}\"";
        return (long)command.ExecuteScalar()! <= _request.FewRows
            ? [Write(database, command, $"FROM \"{All}\"", areMany: false)]
            : [.. Enumerable.Range(0, _request.Buckets)
                .Select(bucket => Write(database, command, $"FROM \"{All}\" {InBucket(bucket)}", areMany: true))];
    }

    private string Write(DuckDBConnection database, DuckDBCommand command, string rows, bool areMany)
    {
        var path = Path.Combine(_given, Guid.NewGuid().ToString("N"));
        var columns = ResultColumns.Of(database, rows, command.Parameters.Cast<DuckDBParameter>());
        RowFiles.Write(database, command, ParquetRows.Fit(columns) ? rows : RefusingNegativeZero(rows, columns), columns, path, areMany);
        return path;
    }

    /// <summary>DuckDB's database files treat 0 and -0 as one value. A part therefore fails on -0, and the query runs unsplit.</summary>
    private static string RefusingNegativeZero(string rows, IReadOnlyList<ResultColumn> columns)
    {
        var found = string.Join(" OR ", columns.SelectMany(column => new SqlType(column.Type).Leaves(SqlText.Identifier(column.Name)))
            .Where(one => one.Leaf.Text is "DOUBLE" or "FLOAT")
            .Select(one => $"len(list_filter({one.Values}, lambda item: item = 0 AND signbit(item))) > 0"));
        return found.Length == 0 ? rows : $"FROM ({rows}) WHERE if({found}, error('-0 would lose its sign between silos'), true)";
    }
}
