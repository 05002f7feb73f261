using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cluster.Browser;

/// <summary>
/// Tests every operation in the OpenAPI document, so new ones are covered too. There is no cluster, so a valid body gets 503 or 404.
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
        Assert.Equal(
            ["AcquireLock", "AcquireSharedLock", "Predict", "PublishModel", "PushEvents", "UploadFile"],
            withoutFields.Order(StringComparer.Ordinal));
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

    [Theory]
    [InlineData("PUT", "/api/registers/x", """{"value":"1","ttl":1}""", "'timeToLiveSeconds' in the body")]
    [InlineData("PUT", "/api/registers/x", """{"value":"1","time_to_live_ms":1}""", "'timeToLiveSeconds' in the body")]
    [InlineData("PUT", "/api/registers/x?ttl=1", """{"value":"1"}""", "'timeToLiveSeconds' in the body")]
    [InlineData("PUT", "/api/registers/x", """{"value":"1","expectedVersion":"1"}""", "If-Match")]
    [InlineData("POST", "/api/registers/x/lease", """{"value":"1","ttl":300}""", "'seconds' in the body")]
    [InlineData("POST", "/api/registers/x/lease", """{"value":"1","timeToLiveSeconds":300}""", "'seconds' in the body")]
    [InlineData("POST", "/api/sagas", """{"kind":"Sleep","input":{}}""", "'state' in the body")]
    [InlineData("POST", "/api/sagas/x/signal", """{"name":"go","data":1}""", "'payload' in the body")]
    [InlineData("POST", "/api/sql", """{"query":"SELECT 1","maxRwos":1}""", "'maxRows' in the body")]
    [InlineData("POST", "/api/locks/x/acquire?semaphore=true", "{}", "exclusive locks")]
    [InlineData("POST", "/api/locks/x/break", """{"reason":"why","semaphore":true}""", "'semaphore' in the query")]
    [InlineData("POST", "/api/streams/x/rewind", """{"to":"2026-01-01"}""", "'to' in the query")]
    [InlineData("GET", "/api/jobs?status=Failed", "{}", "'state' in the query")]
    public async Task Call_WithAMistakenField_IsRefusedWithTheRightOne(string method, string path, string body, string remedy)
    {
        var (status, detail) = await SendAsync(method, path, JsonNode.Parse(body)!);

        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains(remedy, detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PUT", "/api/registers/x?_=1", """{"value":"1","grüße":1}""", "_, gr%C3%BC%C3%9Fe")]
    [InlineData("PUT", "/api/registers/x", """{"value":"1","ttl":1,"timeToLiveSeconds":1}""", "ttl")]
    [InlineData("PUT", "/api/registers/x", """{"value":"1","ttl":null}""", "ttl")]
    [InlineData("PUT", "/api/registers/x", """{"value":"1","version":"1","level":"Strong","type":"a"}""", "version, level, type")]
    [InlineData("POST", "/api/locks/x/renew", """{"name":"x","lease":"a","seconds":10}""", "name, seconds")]
    [InlineData("POST", "/api/locks/x/acquire?semaphore=false", "{}", "semaphore")]
    [InlineData("POST", "/api/streams/x/events", """{"input":1}""", "")]
    [InlineData("PUT", "/api/file?path=store://main/a.json", """{"paths":1}""", "")]
    public async Task Call_WithOtherUnknownFields_IsPassedOnAndReportsThem(string method, string path, string body, string ignored)
    {
        using var answer = await RequestAsync(method, path, JsonNode.Parse(body));

        Assert.Equal((HttpStatusCode.ServiceUnavailable, ignored), (answer.StatusCode, Ignored(answer)));
    }

    [Theory]
    [InlineData("iso-8859-1", """{"value":"Köln"}""", HttpStatusCode.ServiceUnavailable)]
    [InlineData("iso-8859-1", """{"value":"Köln","ttl":1}""", HttpStatusCode.BadRequest)]
    [InlineData("utf-8", """{"value":"Köln"}""", HttpStatusCode.BadRequest)]
    [InlineData("utf-8", """{"value":"1","note":"\ud83d"}""", HttpStatusCode.ServiceUnavailable)]
    public async Task Body_InLatin1_IsReadByItsCharset(string charset, string body, HttpStatusCode status)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "/api/registers/x");
        request.Content = new ByteArrayContent(Encoding.Latin1.GetBytes(body));
        request.Content.Headers.ContentType = new("application/json", charset);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", LoneDashboard.Token);

        using var answer = await dashboard.Http.SendAsync(request, Cancel);

        Assert.Equal(status, answer.StatusCode);
    }

    [Fact]
    public async Task EveryCall_WithAllItsFieldsAndAnUnknownParameter_ReportsOnlyThat()
    {
        using var described = await dashboard.GetAsync("/openapi/v1.json", LoneDashboard.Token);
        var document = (await described.Content.ReadFromJsonAsync<JsonNode>(Cancel))!;
        foreach (var (path, methods) in document["paths"]!.AsObject())
        {
            foreach (var (method, call) in methods!.AsObject())
            {
                var query = (call!["parameters"]?.AsArray() ?? []).Where(parameter => (string?)parameter!["in"] == "query")
                    .Select(parameter => $"&{parameter!["name"]}=1");
                var schema = (string?)call["requestBody"]?["content"]!["application/json"]?["schema"]!["$ref"];
                var body = schema is null ? null : document["components"]!["schemas"]![schema.Split('/')[^1]] as JsonObject;
                using var answer = await RequestAsync(
                    method, $"{Placeholder().Replace(path, "x")}?unrelated=1{string.Concat(query)}", body?["properties"]);

                Assert.Equal((method, path, "unrelated"), (method, path, Ignored(answer)));
            }
        }
    }

    private static string Ignored(HttpResponseMessage answer) =>
        answer.Headers.TryGetValues("Ignored-Fields", out var names) ? names.Single() : "";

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
        using var answer = await RequestAsync(method, path, body);
        return (answer.StatusCode, (string?)(await answer.Content.ReadFromJsonAsync<JsonNode>(Cancel))!["detail"]);
    }

    private async Task<HttpResponseMessage> RequestAsync(string method, string path, JsonNode? body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Parse(method), path);
        request.Content = body is null ? null : JsonContent.Create(body);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", LoneDashboard.Token);
        return await dashboard.Http.SendAsync(request, Cancel);
    }
}
