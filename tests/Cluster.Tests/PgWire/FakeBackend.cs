using System.Net;
using Apache.Arrow;
using Apache.Arrow.Ipc;
using Cluster.PgWire;

namespace Cluster.Tests.PgWire;

/// <summary>Answers every query with three rows, except <c>wait</c> and <c>insert wait</c>, which run until they are canceled.</summary>
internal sealed class FakeBackend : IPgBackend
{
    public string Password { get; set; } = "secret";

    public string ColumnName { get; set; } = "a";

    public string FirstCell { get; set; } = "x";

    public Exception? Failure { get; set; }

    public TaskCompletionSource<CancellationToken> Waiting { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public List<BoundSql> Received { get; } = [];

    public bool NeedsPassword => true;

    public Task<string> AuthorizeAsync(string? password, IPAddress peer, CancellationToken cancellationToken) =>
        Failure is not null ? throw Failure
        : Task.FromResult(password == Password ? "ada" : throw new PgException(SqlState.WrongPassword, "Wrong."));

    public TimeZoneInfo? FindZone(string name) => null;

    public bool Writes(string text) => text.Split(' ')[0] is "insert" or "copy";

    public async Task<(Stream Arrow, IReadOnlyList<string> Warnings)> QueryAsync(
        BoundSql sql, CancellationToken cancellationToken)
    {
        Received.Add(sql);
        if (sql.Text is "wait" or "insert wait")
        {
            Waiting.SetResult(cancellationToken);
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }

        var cells = new StringArray.Builder().AppendRange([FirstCell, "y", "z"]).Build();
        using var batch = new RecordBatch.Builder().Append(ColumnName, true, cells).Append("b", true, cells).Build();
        var stream = new MemoryStream();
        using var writer = new ArrowStreamWriter(stream, new Schema(batch.Schema.FieldsList, [new("cluster:types", "[]")]));
        await writer.WriteRecordBatchAsync(batch, cancellationToken);
        return (new MemoryStream(stream.ToArray()), []);
    }

    public async Task<(string Command, long? Rows, IReadOnlyList<string> Warnings)> WriteAsync(
        BoundSql sql, CancellationToken cancellationToken) => ("INSERT", 1, (await QueryAsync(sql, cancellationToken)).Warnings);

    public Task<T> WithFileAsync<T>(Stream content, Func<string, Task<T>> use, CancellationToken cancellationToken) => use("rows.csv");

    public string NewFile(string extension) => $"rows{extension}";

    public Task DeleteFileAsync(string path) => Task.CompletedTask;

    public Task<List<(string Name, string Type)>> ColumnsOfTableAsync(
        string name, bool withSourceTypes, CancellationToken cancellationToken) => Task.FromResult<List<(string, string)>>([]);

    public Task<IReadOnlyList<CatalogTable>> ListTablesAsync(bool withColumns, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<CatalogTable>>([]);
}
