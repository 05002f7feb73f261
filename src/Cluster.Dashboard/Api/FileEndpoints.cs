using System.ComponentModel;
using System.Net.Mime;
using Cluster.Dashboard.Access;
using Cluster.Dashboard.Live;
using Cluster.Files;
using Cluster.Storage;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoints for files in stores. Uploads and downloads are streamed.</summary>
internal static class FileEndpoints
{
    private const string Bytes = MediaTypeNames.Application.Octet;
    private const string FilePath = "The file, such as store://main/raw/sales.csv.";

    public static void MapFiles(this IEndpointRouteBuilder api)
    {
        var files = api.MapGroup("").WithTags("Files")
            .ProducesProblem(StatusCodes.Status400BadRequest)
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        files.MapGet("/stores", ListStoresAsync).WithName("ListStores").WithSummary("List the stores");
        files.MapGet("/files", ListAsync).WithName("ListFiles").WithSummary("List a folder, a file, or the files that match a glob");
        files.MapGet("/file", DownloadAsync).WithName("DownloadFile").WithSummary("Download a file")
            .Produces<Stream>(StatusCodes.Status200OK, Bytes)
            .ProducesProblem(StatusCodes.Status404NotFound);
        files.MapPut("/file", UploadAsync).WithName("UploadFile").WithSummary("Create or replace a file with the request's body")
            .Accepts<Stream>(isOptional: true, Bytes, "*/*");
        files.MapDelete("/file", DeleteAsync).WithName("DeleteFile").WithSummary("Delete a file")
            .ProducesProblem(StatusCodes.Status404NotFound);
    }

    private static Task<IReadOnlyList<StoreInfo>> ListStoresAsync(ClusterConnection cluster, CancellationToken cancellationToken) =>
        cluster.Client.Files.ListStoresAsync(cancellationToken);

    private static Task<IReadOnlyList<FileEntry>> ListAsync(
        [Description("A folder, file or glob, such as store://main/raw/.")] string path,
        ClusterConnection cluster,
        [Description("Whether to list the files in all subfolders.")] bool recursive = false,
        CancellationToken cancellationToken = default) => cluster.Client.Files.ListAsync(path, recursive, cancellationToken);

    private static async Task<FileStreamHttpResult> DownloadAsync(
        [Description(FilePath)] string path, HttpResponse response, ClusterConnection cluster, CancellationToken cancellationToken)
    {
        var content = await cluster.Client.Files.OpenAsync(path, cancellationToken);
        if (!response.HttpContext.User.IsInRole(AccessRoles.Operator) && await BackupMarks.MatchAsync(path, content, cancellationToken))
            throw new AccessDeniedException($"{path} belongs to a backup. Downloading it requires the role {AccessRoles.Operator}.");

        content.Position = 0;

        // A page or script that a user uploaded must never run in the dashboard's origin.
        response.Headers.ContentSecurityPolicy = "default-src 'none'; sandbox";
        response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
        response.Headers.CacheControl = "no-store";

        // The length is sent first, so a client notices a download that ends early because the file changed.
        return TypedResults.Stream(content, Bytes, path.Split('/')[^1]);
    }

    private static Task<FileEntry> UploadAsync(
        [Description(FilePath)] string path, HttpRequest request, IfMatch ifMatch, ClusterConnection cluster,
        CancellationToken cancellationToken)
    {
        // Either would replace the file with bytes that the sender did not mean as its whole content.
        if (request.ContentType?.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase) == true
            || request.Headers.ContentRange.Count > 0)
        {
            throw new ArgumentException("Forms and ranges are not supported. Send the whole file as the body, as 'curl -T FILE' does.");
        }

        if (request.HttpContext.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
            size.MaxRequestBodySize = ClusterFiles.MaxFileBytes;

        return cluster.Client.Files.IfMatch(ifMatch.ETag).PutAsync(request.Body, path, null, cancellationToken);
    }

    private static async Task<NoContent> DeleteAsync(
        [Description(FilePath)] string path, IfMatch ifMatch, ClusterConnection cluster, CancellationToken cancellationToken) =>
        await cluster.Client.Files.IfMatch(ifMatch.ETag).DeleteAsync(path, cancellationToken)
            ? TypedResults.NoContent()
            : throw new FileStoreException(FileStoreError.NotFound, $"'{path}' does not exist.");
}
