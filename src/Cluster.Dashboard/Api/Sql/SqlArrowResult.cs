using Cluster.Sql;

namespace Cluster.Dashboard.Api;

/// <summary>The rows of a query in the stream format of Apache Arrow.</summary>
internal sealed class SqlArrowResult(SqlArrowTable table) : IResult
{
    public const string ContentType = "application/vnd.apache.arrow.stream";

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        httpContext.Response.ContentType = ContentType;
        httpContext.Response.ContentLength = table.Content.Length;
        SqlRowsResult.WriteHeaders(httpContext.Response, table.IsCut, table.Plan, table.Warnings);
        try
        {
            await httpContext.Response.Body.WriteAsync(table.Content, httpContext.RequestAborted);
        }
        catch (OperationCanceledException) when (httpContext.RequestAborted.IsCancellationRequested)
        {
            // The client disconnected.
        }
    }
}
