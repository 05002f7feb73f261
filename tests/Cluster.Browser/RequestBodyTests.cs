using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cluster.Browser;

/// <summary>
/// Takes the calls from the OpenAPI document, so that a new one is tested, too. There is no cluster: a body that passes gets 503 or 404.
/// </summary>
public sealed partial class RequestBodyTests(LoneDashboard dashboard) : IClassFixture<LoneDashboard>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task EveryCall_WithARequiredFieldMisspelt_IsRefusedForThatField()
    {
        using var answer = await dashboard.GetAsync("/openapi/v1.json", LoneDashboard.Token);
        var document = (await answer.Content.ReadFromJsonAsync<JsonNode>(Cancel))!;
        var withoutFields = new List<string>();
        foreach (var (path, methods) in document["paths"]!.AsObject())
        {
            foreach (var (method, call) in methods!.AsObject().Where(call => call.Value!["requestBody"] is not null))
            {
                var name = (string?)call!["requestBody"]!["content"]!["application/json"]?["schema"]!["$ref"];
                var schema = name is null ? null : document["components"]!["schemas"]![name.Split('/')[^1]] as JsonObject;
                if (schema?["required"] is null)
                {
                    withoutFields.Add((string)call["operationId"]!);
                    continue;
                }

                var required = schema["required"]!.AsArray().Select(field => (string)field!).ToList();
                foreach (var missing in required)
                {
                    var body = new JsonObject(required.Select(field => KeyValuePair.Create(
                        field == missing ? $"{field}x" : field, (JsonNode?)ValueFor(schema["properties"]![field]!))));
                    var (status, detail) = await SendAsync(method, Placeholder().Replace(path, "x"), body);

                    Assert.True(status == HttpStatusCode.BadRequest, $"{method} {path} answered {body.ToJsonString()} with {status}.");
                    Assert.Matches($"The body (lacks '{missing}'|has the unknown field '{missing}x')", detail);
                }
            }
        }

        // These take a file, or rows whose fields the model or the stream checks, or optional fields only.
        Assert.Equal(["AcquireLock", "Predict", "PublishModel", "PushEvents", "UploadFile"], withoutFields.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("PUT", "/api/registers/x", """{"value":null}""")]
    [InlineData("PUT", "/api/registers/x", """{"Value":"120","name":"x"}""")]
    [InlineData("POST", "/api/sagas", """{"kind":"order"}""")]
    [InlineData("POST", "/api/sagas/x/retry", """{"reason":"why"}""")]
    [InlineData("POST", "/api/sagas/x/cancel", """{"reason":"why","step":null,"by":null}""")]
    [InlineData("POST", "/api/locks/x/break", """{"reason":"why"}""")]
    [InlineData("POST", "/api/register-drill", """{"cutOff":["silo-1"]}""")]
    public async Task Call_WithoutItsOptionalFieldsOrWithAnExplicitNull_IsPassedOn(string method, string path, string body) =>
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await SendAsync(method, path, JsonNode.Parse(body)!)).Status);

    private static JsonNode ValueFor(JsonNode schema) => schema["type"]!.ToJsonString() switch
    {
        var type when type.Contains("array", StringComparison.Ordinal) => new JsonArray("/x"),
        var type when type.Contains("integer", StringComparison.Ordinal) => 1,
        _ => "x",
    };

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Placeholder();

    private async Task<(HttpStatusCode Status, string? Detail)> SendAsync(string method, string path, JsonNode body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Parse(method), path) { Content = JsonContent.Create(body) };
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", LoneDashboard.Token);
        using var answer = await dashboard.Http.SendAsync(request, Cancel);
        return (answer.StatusCode, (string?)(await answer.Content.ReadFromJsonAsync<JsonNode>(Cancel))!["detail"]);
    }
}
