using Microsoft.AspNetCore.Diagnostics;

namespace Cluster.Dashboard.Access;

/// <summary>Returns 403 when the silos' access rules deny the dashboard itself an operation that its user may perform.</summary>
internal sealed class AccessDeniedHandler(IProblemDetailsService problems) : IExceptionHandler
{
    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        if (exception is not AccessDeniedException)
            return false;

        httpContext.Response.StatusCode = StatusCodes.Status403Forbidden;
        return await problems.TryWriteAsync(new ProblemDetailsContext
        {
            HttpContext = httpContext,
            ProblemDetails = { Status = StatusCodes.Status403Forbidden, Detail = exception.Message },
        });
    }
}
