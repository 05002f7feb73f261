using System.Net;
using Cluster.Dashboard.Access;
using Cluster.Dashboard.Components.Parts.Sql;
using Cluster.Dashboard.Live;
using Cluster.PgWire;
using Cluster.Sql;
using Microsoft.AspNetCore.Authentication;

namespace Cluster.Dashboard.Postgres;

/// <summary>Runs the statements of PostgreSQL clients as the HTTP API runs its own, under the same access rule.</summary>
internal sealed class ClusterBackend(ClusterConnection cluster, LocalEngine engine, AccessUsers users, IServiceScopeFactory scopes)
    : IPgBackend
{
    public bool NeedsPassword => !users.IsOpen;

    public async Task<string> AuthorizeAsync(string? password, IPAddress peer, CancellationToken cancellationToken)
    {
        // The API's own handler decides, so the two cannot drift apart. Its check of the host name is for browsers only.
        await using var scope = scopes.CreateAsyncScope();
        var request = new DefaultHttpContext { RequestServices = scope.ServiceProvider, RequestAborted = cancellationToken };
        request.Connection.RemoteIpAddress = peer;
        request.Request.Host = new HostString("localhost");
        request.Request.Headers.Authorization = $"Bearer {password}";
        var result = await request.AuthenticateAsync(AccessScheme.Name);
        if (!result.Succeeded)
        {
            throw users.IsOpen
                ? new PgException(SqlState.NotAuthorized, "Without tokens, only this machine can connect. Set Cluster:Dashboard:Token.")
                : new PgException(SqlState.WrongPassword, $"The password must be a token of the dashboard. {result.Failure?.Message}");
        }

        var name = result.Principal.Identity!.Name!;
        return result.Principal.IsInRole(AccessRoles.Developer)
            ? name
            : throw new PgException(SqlState.AccessDenied, $"Running SQL requires the role developer, which {name} does not have.");
    }

    public bool Writes(string text) => SqlQuery.FromText(text).Writes;

    /// <summary>The converter knows the names that the system lacks: all on Windows, and older ones such as Asia/Calcutta.</summary>
    public TimeZoneInfo? FindZone(string name) => TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone)
        || (name.Contains('/') && TimeZoneConverter.TZConvert.TryGetTimeZoneInfo(name, out zone))
        ? zone
        : null;

    public Task<(Stream Arrow, IReadOnlyList<string> Warnings)> QueryAsync(BoundSql sql, CancellationToken cancellationToken) =>
        CallAsync<(Stream, IReadOnlyList<string>)>(client => client.Sql.OpenArrowAsync(ToQuery(sql), cancellationToken), sql.Text);

    public async Task<T> WithFileAsync<T>(Stream content, Func<string, Task<T>> use, CancellationToken cancellationToken)
    {
        var path = NewFile(".csv");
        await CallAsync(client => client.Files.PutAsync(content, path, null, cancellationToken), "");
        try
        {
            return await use(path);
        }
        finally
        {
            await DeleteFileAsync(path);
        }
    }

    public string NewFile(string extension) => $"store://main/.tmp/query-{Guid.NewGuid():N}{extension}";

    public async Task DeleteFileAsync(string path) =>
        await ((Task)cluster.Client.Files.DeleteAsync(path, CancellationToken.None)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public async Task<(string Command, long? Rows, IReadOnlyList<string> Warnings)> WriteAsync(
        BoundSql sql, CancellationToken cancellationToken)
    {
        var result = await CallAsync(client => client.Sql.ExecuteAsync(ToQuery(sql), cancellationToken), sql.Text);
        return (result.Command, result.Rows, result.Warnings);
    }

    public Task<List<(string Name, string Type)>> ColumnsOfTableAsync(
        string name, bool withSourceTypes, CancellationToken cancellationToken) =>
        CallAsync(client => client.Sql.ColumnsOfTableAsync(name, withSourceTypes, cancellationToken), "");

    public Task<IReadOnlyList<CatalogTable>> ListTablesAsync(bool withColumns, CancellationToken cancellationToken) =>
        CallAsync<IReadOnlyList<CatalogTable>>(
            async client =>
            {
                var tables = await client.Tables.ListAsync(cancellationToken);
                var listed = tables.Select(table => new CatalogTable(
                    table.Name, table.Query, [.. table.Columns.Select(one => (one.Name, one.Type, one.IsNullable))], table.Error)
                {
                    Location = table.Location,
                    Version = table.Version,
                }).ToList();
                foreach (var name in await QuerySource.StreamViewsAsync(client, tables, cancellationToken))
                {
                    var view = new CatalogTable(name, "-- the view of a stream", [], null);
                    listed.Add(withColumns ? await DescribeAsync(client, view, cancellationToken) : view);
                }

                return listed;
            },
            "");

    private static async Task<CatalogTable> DescribeAsync(ClusterClient client, CatalogTable view, CancellationToken cancellationToken)
    {
        try
        {
            var query = SqlQuery.FromText($"DESCRIBE FROM {SqlText.Identifier(view.Name)}");
            var columns = (await client.Sql.QueryAsync(query, cancellationToken)).Rows;
            return view with { Columns = [.. columns.Select(column => ($"{column[0]}", $"{column[1]}", true))] };
        }
        catch (SqlFailedException e)
        {
            return view with { Error = e.Message };
        }
    }

    private SqlQuery ToQuery(BoundSql sql)
    {
        var query = SqlQuery.FromText(sql.Text, sql.Values);
        query.Folder = engine.Folder;
        query.Moment = sql.Moment is { } moment ? new(moment.Now, moment.Versions, moment.ReadsOnlyTables) : null;
        return query;
    }

    private async Task<T> CallAsync<T>(Func<ClusterClient, Task<T>> call, string text)
    {
        try
        {
            return await call(cluster.Client);
        }
        catch (SqlFailedException e)
        {
            var lineStart = text.Split('\n').Take(e.Line - 1 ?? 0).Sum(line => line.Length + 1);
            throw new PgException(SqlState.Of(e.Message), e.Message, lineStart + e.Column - 1);
        }
        catch (ClusterException e)
        {
            var state = e switch
            {
                AccessDeniedException => SqlState.AccessDenied,
                OutcomeUnknownException => SqlState.OutcomeUnknown,
                MessageTooLargeException => SqlState.LimitExceeded,
                _ => SqlState.Unavailable,
            };
            throw new PgException(state, e.Message);
        }
    }
}
