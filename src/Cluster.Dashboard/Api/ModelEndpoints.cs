using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Dashboard.Access;
using Cluster.Dashboard.Live;
using Cluster.Learning;
using Cluster.Sql;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Options;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoints for published models. <see cref="ProblemHandler"/> reports errors.</summary>
internal static class ModelEndpoints
{
    private const string Onnx = "application/octet-stream";

    public static void MapModels(this IEndpointRouteBuilder api)
    {
        var models = api.MapGroup("/models").WithTags("Models").ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        models.MapGet("/", ListAsync).WithName("ListModels").WithSummary("List the published models with their versions");

        var model = models.MapGroup("/{name}").ProducesProblem(StatusCodes.Status404NotFound);
        model.MapGet("/", DescribeAsync).WithName("DescribeModel")
            .WithSummary("Get a model's input columns, classes and training results");
        model.MapPut("/", PublishAsync).WithName("PublishModel").WithSummary("Publish an ONNX file as the next version of a model")
            .Accepts<Stream>(Onnx).ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status413PayloadTooLarge);
        model.MapDelete("/", DeleteAsync).WithName("DeleteModel").WithSummary("Delete a model with all its versions");
        model.MapPut("/version", UseVersionAsync).WithName("UseModelVersion").WithSummary("Select the version that serves predictions");
        model.MapPost("/predict", PredictAsync)
            .WithName("Predict")
            .WithSummary("Get predictions for a JSON array of objects with the model's columns by name")
            .ProducesProblem(StatusCodes.Status400BadRequest);
        model.MapPost("/predict-file", PredictFileAsync)
            .WithName("PredictFile")
            .WithSummary("Predict files, a table or a query, and write the rows to a file; returns when the file is complete")
            .ProducesProblem(StatusCodes.Status400BadRequest);
    }

    private static async Task<Ok<IReadOnlyList<PublishedModel>>> ListAsync(
        ClusterConnection cluster, CancellationToken cancellationToken) =>
            TypedResults.Ok(await cluster.Client.Models.ListAsync(cancellationToken));

    private static async Task<Ok<ModelDescription>> DescribeAsync(
        [Description("The model.")] string name, ClusterConnection cluster, CancellationToken cancellationToken) =>
        TypedResults.Ok(await cluster.Client.Models.DescribeAsync(name, cancellationToken));

    private static async Task<Ok<PublishedModel>> PublishAsync(
        [Description("The model.")] string name,
        HttpRequest request,
        IfMatch ifMatch,
        ClusterConnection cluster,
        IOptions<AccessOptions> access,
        [FromQuery, Description("For an imported model: the names of its input columns, in order.")] string[]? column = null,
        [FromQuery, Description("For an imported model: the names of its classes, in order.")] string[]? @class = null,
        CancellationToken cancellationToken = default)
    {
        var file = await Upload.ReadAsync(request, access.Value.MaxUploadBytes, cancellationToken);
        var options = new OnnxOptions { Columns = column ?? [], Classes = @class ?? [] };
        return TypedResults.Ok(await cluster.Client.Models.IfMatch(ifMatch.ETag).PublishAsync(name, file, options, cancellationToken));
    }

    private static async Task<NoContent> DeleteAsync(
        [Description("The model.")] string name, IfMatch ifMatch, ClusterConnection cluster, CancellationToken cancellationToken)
    {
        await cluster.Client.Models.IfMatch(ifMatch.ETag).DeleteAsync(name, cancellationToken);
        return TypedResults.NoContent();
    }

    private static async Task<Ok<PublishedModel>> UseVersionAsync(
        [Description("The model.")] string name,
        [Description("The number of the version.")] int version,
        IfMatch ifMatch,
        ClusterConnection cluster,
        CancellationToken cancellationToken) =>
        TypedResults.Ok(await cluster.Client.Models.IfMatch(ifMatch.ETag).UseVersionAsync(name, version, cancellationToken));

    private static async Task<Ok<IReadOnlyList<ModelPrediction>>> PredictAsync(
        [Description("The model.")] string name,
        [FromBody] JsonElement rows,
        ClusterConnection cluster,
        CancellationToken cancellationToken) =>
        TypedResults.Ok(await cluster.Client.Models.PredictManyAsync(
            name, rows.ValueKind == JsonValueKind.Array ? rows.EnumerateArray().Cast<object>() : [rows], cancellationToken));

    private static async Task<Ok<PredictionFile>> PredictFileAsync(
        [Description("The model.")] string name, PredictFile request, ClusterConnection cluster, CancellationToken cancellationToken)
    {
        var (models, learning) = (cluster.Client.Models, cluster.Client.Learning);
        await models.DescribeAsync(name, cancellationToken);
        var options = (request.Options ?? new()) with { UnclearAsStrings = true };
        var table = await ((request.Paths, request.Table, request.Query) switch
        {
            ([_, ..] paths, null, null) => learning.ReadAsync(paths, options, cancellationToken),
            (null, { } named, null) => learning.ReadTableAsync(named, options, cancellationToken),
            (null, null, { } query) => learning.ReadQueryAsync(SqlQuery.FromText(query), options, cancellationToken),
            _ => throw new ArgumentException("Specify exactly one of paths, table and query."),
        });
        var written = new PredictionOptions { Keep = request.Keep, EscapeFormulas = request.Spreadsheet };
        return TypedResults.Ok(
            await models.PredictToFileAsync(name, table.Drop(request.Drop ?? []), request.Output, written, null, cancellationToken));
    }
}

/// <summary>A table to predict, and where its predictions go.</summary>
/// <param name="Output">A .csv, .tsv or .parquet file: a path in a store, or an absolute path on the silos.</param>
/// <param name="Paths">Files, folders and globs.</param>
/// <param name="Table">A SQL table or view, instead of files.</param>
/// <param name="Query">A SQL query, instead of files.</param>
/// <param name="Keep">The columns to copy to the output. The default is all.</param>
/// <param name="Drop">The columns not to copy.</param>
/// <param name="Options">How the files are written, where that cannot be detected.</param>
/// <param name="Spreadsheet">Whether strings such as =1+1 and 007 get an apostrophe, so that a spreadsheet keeps them as text.</param>
internal sealed record PredictFile(
    [property: JsonRequired] string Output, string[]? Paths = null, string? Table = null, string? Query = null, string[]? Keep = null,
    string[]? Drop = null, TableOptions? Options = null, bool Spreadsheet = false);
