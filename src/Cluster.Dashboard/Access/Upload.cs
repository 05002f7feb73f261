using Microsoft.AspNetCore.Http.Features;

namespace Cluster.Dashboard.Access;

/// <summary>Reads a file from a request body.</summary>
internal static class Upload
{
    /// <summary>
    /// Reads the body into memory. An oversized body is rejected up front if its length is known, or else when it exceeds the limit.
    /// </summary>
    /// <exception cref="BadHttpRequestException">
    /// It is larger than <paramref name="limit"/> (status 413); the message names the setting.
    /// </exception>
    public static async Task<ReadOnlyMemory<byte>> ReadAsync(HttpRequest request, long limit, CancellationToken cancellationToken)
    {
        if (request.ContentLength > limit)
            throw TooLarge(limit, null);

        if (request.HttpContext.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
            size.MaxRequestBodySize = limit;

        using var file = new MemoryStream((int)(request.ContentLength ?? 0));
        try
        {
            await request.Body.CopyToAsync(file, cancellationToken);
        }
        catch (BadHttpRequestException e) when (e.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            throw TooLarge(limit, e);
        }

        return file.GetBuffer().AsMemory(0, (int)file.Length);
    }

    private static BadHttpRequestException TooLarge(long limit, Exception? cause) => new(
        $"The file is too large: this dashboard accepts up to {limit:N0} bytes. Set "
            + $"{AccessOptions.Section}:{nameof(AccessOptions.MaxUploadBytes)}, or use a client of the silos, such as "
            + $"'cluster learning publish'.",
        StatusCodes.Status413PayloadTooLarge,
        cause!);
}
