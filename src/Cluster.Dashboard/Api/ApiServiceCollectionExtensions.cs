using System.Text.Json.Serialization;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Cluster.Dashboard.Api;

internal static class ApiServiceCollectionExtensions
{
    /// <summary>Adds the HTTP API's services: enums as strings, problem details and the OpenAPI document.</summary>
    public static IServiceCollection AddApi(this IServiceCollection services)
    {
        services.ConfigureHttpJsonOptions(json =>
        {
            json.SerializerOptions.Converters.Add(new JsonStringEnumConverter());
            json.SerializerOptions.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        });
        services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true);
        services.AddProblemDetails();
        services.AddExceptionHandler<ProblemHandler>();

        services.ConfigureAll<OpenApiOptions>(UseVersion31);
        services.AddOpenApi(document => document.AddDocumentTransformer((description, _, _) =>
        {
            description.Info.Title = "Cluster";
            description.Info.Version = typeof(ApiServiceCollectionExtensions).Assembly.GetName().Version?.ToString(3);
            description.Info.Description =
                "Use and operate the cluster over HTTP. To train models, use the [dashboard](../), the CLI or the .NET client. "
                + "Errors are problem details (RFC 9457) that state the cause and the remedy.";
            description.AddComponent<IOpenApiSecurityScheme>("bearer", new OpenApiSecurityScheme
            {
                Type = SecuritySchemeType.Http,
                Scheme = "bearer",
                Description = "A token of Cluster:Dashboard, or an access token of its OpenID Connect provider. "
                    + "A dashboard with neither needs none, and accepts local requests only.",
            });
            description.Security = [new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference("bearer", description)] = [] }];
            return Task.CompletedTask;
        }));
        return services;
    }

    /// <summary>Generators that know only OpenAPI 3.1 look for the type of a server-sent event in the schema of the response.</summary>
    private static void UseVersion31(OpenApiOptions document)
    {
        document.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1;
        document.AddOperationTransformer((operation, _, _) =>
        {
            foreach (var content in operation.Responses!.Values.SelectMany(answer => answer.Content?.Values ?? []))
            {
                if (content is OpenApiMediaType { ItemSchema.AnyOf: [var data, ..] } events)
                    (events.Schema, events.ItemSchema) = (data, null);
            }

            return Task.CompletedTask;
        });
    }
}
