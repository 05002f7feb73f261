using System.ComponentModel;
using System.Text.Json;
using Cluster.Dashboard.Live;
using Cluster.Shared;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoint for SQL. <see cref="ProblemHandler"/> reports errors.</summary>
internal static class SqlEndpoints
{
    // Even queries use POST, because URLs are logged in transit and a query may contain secrets.
    public static void MapSql(this IEndpointRouteBuilder api) => api.MapPost("/sql", RunAsync).WithTags("SQL").WithName("RunSql")
        .WithSummary(
            "Run a query or statement, and get rows as JSON lines, CSV or Arrow. Disconnecting cancels it")
        .Produces<Dictionary<string, JsonElement>>(
            StatusCodes.Status200OK, NdJson<object>.ContentType, SqlRowsResult.Csv, SqlArrowResult.ContentType)
        .ProducesProblem(StatusCodes.Status400BadRequest)
        .ProducesProblem(StatusCodes.Status503ServiceUnavailable)
        .ProducesProblem(StatusCodes.Status504GatewayTimeout);

    private static async Task<IResult> RunAsync(
        RunSql request,
        HttpRequest http,
        ClusterConnection cluster,
        LocalEngine engine,
        [Description(
            "How to write the rows: json, csv or arrow. "
            + "Defaults to the Accept header, then to json.")] string? format = null,
        [Description("Whether CSV keeps strings such as =1+1 and 007 as text in a spreadsheet, by an apostrophe before them.")]
        bool spreadsheet = false,
        CancellationToken cancellationToken = default)
    {
        var type = format?.ToUpperInvariant() switch
        {
            null => Accepted(http),
            "CSV" => SqlRowsResult.Csv,
            "JSON" => NdJson<object>.ContentType,
            "ARROW" => SqlArrowResult.ContentType,
            _ => throw new ArgumentException($"format is '{format}'; it must be json, csv or arrow."),
        };
        var csv = type == SqlRowsResult.Csv ? new SqlCsv(spreadsheet) : null;
        if (spreadsheet && csv is null)
            throw new ArgumentException("spreadsheet applies to CSV only. Add format=csv.");

        var query = request.ToQuery(engine.Folder);
        if (query.Writes)
            return TypedResults.Ok(await cluster.Client.Sql.ExecuteAsync(query, cancellationToken));

        return type == SqlArrowResult.ContentType
            ? new SqlArrowResult(await cluster.Client.Sql.QueryArrowAsync(query, cancellationToken))
            : new SqlRowsResult(await cluster.Client.Sql.QueryAsync(query, cancellationToken), csv);
    }

    /// <summary>Returns the supported content type that the caller prefers, or null, which means JSON.</summary>
    private static string? Accepted(HttpRequest http)
    {
        string[] known = [SqlRowsResult.Csv, SqlArrowResult.ContentType, NdJson<object>.ContentType, "application/json", "*/*"];
        return http.GetTypedHeaders().Accept.OrderByDescending(type => type.Quality ?? 1)
            .Select(type => type.MediaType.Value)
            .FirstOrDefault(type => known.Contains(type, StringComparer.OrdinalIgnoreCase))
            ?.ToLowerInvariant();
    }
}
