using System.Buffers;
using System.Text;
using System.Text.Json;
using Cluster.Shared;
using Cluster.Sql;

namespace Cluster.Dashboard.Api;

/// <summary>Streams a query's rows with back-pressure. Only the raw result and a few formatted rows are in memory.</summary>
internal sealed class SqlRowsResult(SqlTable table, SqlCsv? csv) : IResult
{
    public const string Csv = "text/csv";

    /// <summary>The header that reports whether <see cref="RunSql.MaxRows"/> truncated the result.</summary>
    public const string MoreRows = "Sql-More-Rows";

    /// <summary>How the silos ran the query: the reason and the silos, as JSON in ASCII.</summary>
    public const string Plan = "Sql-Plan";

    /// <summary>The result's warnings as a JSON list in ASCII; absent when there are none.</summary>
    public const string Warnings = "Sql-Warnings";

    private const int FlushBytes = 64 << 10;

    // Reject columns that JSON cannot represent here, while an error response is still possible.
    private readonly IEnumerable<string> _lines = csv?.Lines(table) ?? SqlJson.Lines(table);

    /// <summary>Writes the result headers that all formats share.</summary>
    public static void WriteHeaders(HttpResponse response, bool isCut, SqlPlan? plan, IReadOnlyList<string> warnings)
    {
        response.Headers[MoreRows] = isCut ? "true" : "false";
        if (warnings.Count > 0)
            response.Headers[Warnings] = JsonSerializer.Serialize(warnings);

        if (plan is not null)
        {
            response.Headers[Plan] = JsonSerializer.Serialize(
                new { reason = plan.Reason, silos = plan.Parts.Select(part => part.Silo).Distinct() });
        }
    }

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        var cancellationToken = httpContext.RequestAborted;
        httpContext.Response.ContentType = csv is not null ? $"{Csv}; charset=utf-8" : NdJson<object>.ContentType;
        WriteHeaders(httpContext.Response, table.IsCut, table.Plan, table.Warnings);

        var body = httpContext.Response.BodyWriter;
        try
        {
            foreach (var line in _lines)
            {
                Encoding.UTF8.GetBytes(line, body);
                body.Write("\n"u8);
                if (body.UnflushedBytes >= FlushBytes && (await body.FlushAsync(cancellationToken)).IsCompleted)
                    return;
            }

            await body.FlushAsync(cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The client disconnected.
        }
    }
}
