using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Client;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Generates the OpenAPI 3.1 document on request, from the routes that have an <see cref="Operation"/>.</summary>
internal sealed class OpenApiDocument
{
    private const string Header = """
        {
          "openapi": "3.1.0",
          "info": { "title": "ClusterActors", "version": "1", "description": "Monitors and controls a ClusterActors fleet." },
          "security": [{ "secret": [] }, { "session": [] }, {}],
          "paths": {},
          "components": { "securitySchemes": {
            "secret": { "type": "http", "scheme": "bearer", "description": "The content of the operator, viewer or push secret file." },
            "session": { "type": "apiKey", "in": "cookie", "description": "Set by signing in." }
          } }
        }
        """;

    private readonly JsonObject _schemas = [];

    /// <summary>Maps the document. <paramref name="sessions"/> is <see langword="null"/> in an application, which has its own login.</summary>
    public static void Map(IEndpointRouteBuilder routes, Sessions? sessions) => routes.MapQuery(
        "/api/v1/openapi.json", new("getDocument", "Returns this document."),
        context => Task.FromResult<JsonNode?>(new OpenApiDocument().Build(routes, sessions?.CookieOf(context))));

    private JsonNode Build(IEndpointRouteBuilder routes, string? cookie)
    {
        var document = JsonNode.Parse(Header)!;
        foreach (var route in routes.DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>())
        {
            if (route.Metadata.GetMetadata<Operation>() is not { } operation)
                continue;
            var path = document["paths"]![route.RoutePattern.RawText!] ??= new JsonObject();
            path[route.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods[0].ToLowerInvariant()] = Describe(route, operation);
        }

        if (cookie is null)
        {
            document.AsObject().Remove("security");
            document["components"] = new JsonObject();
            document["servers"] = new JsonArray(new JsonObject { ["url"] = "../.." });
        }
        else
        {
            document["components"]!["securitySchemes"]!["session"]!["name"] = cookie;
        }

        document["components"]!["schemas"] = _schemas;
        return document;
    }

    private JsonObject Describe(RouteEndpoint route, Operation operation)
    {
        var (status, response) = operation.Response is { } type
            ? ("200", Body("description", "Success.", operation.ContentType, type))
            : ("204", new JsonObject { ["description"] = "Success." });
        var result = new JsonObject
        {
            ["operationId"] = operation.Id,
            ["summary"] = operation.Summary,
            ["parameters"] = new JsonArray([
                .. route.RoutePattern.Parameters.Select(parameter => Describe(new QueryParameter(parameter.Name, "Node id of the worker."), "path")),
                .. operation.Query.Select(parameter => Describe(parameter, "query"))]),
            ["responses"] = new JsonObject { [status] = response, ["default"] = Body("description", "An error.", Problem.ContentType, typeof(Problem)) },
        };
        if (operation.Request is { } request)
            result["requestBody"] = Body("required", true, "application/json", request);
        return result;
    }

    private static JsonObject Describe(QueryParameter parameter, string location) => new()
    {
        ["name"] = parameter.Name,
        ["in"] = location,
        ["required"] = location == "path",
        ["description"] = parameter.Description,
        ["schema"] = parameter.Range is var (min, max)
            ? new JsonObject { ["type"] = "integer", ["minimum"] = min, ["maximum"] = max }
            : new JsonObject { ["type"] = "string" },
    };

    private JsonObject Body(string name, JsonNode value, string contentType, Type type) =>
        new() { [name] = value, ["content"] = new JsonObject { [contentType] = new JsonObject { ["schema"] = SchemaOf(type) } } };

    /// <summary>Returns the schema of a type. A record is added to the components and referenced.</summary>
    private JsonObject SchemaOf(Type type)
    {
        var info = ApiJson.Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
        if (info.Kind == JsonTypeInfoKind.None)
            return info.GetJsonSchemaAsNode(new() { TreatNullObliviousAsNonNullable = true }) as JsonObject ?? [];
        if (info.ElementType is { } element)
        {
            var items = SchemaOf(element);
            if (Nullable.GetUnderlyingType(element) is not null)
                items["type"] = new JsonArray(items["type"]!.DeepClone(), "null");
            return info.Kind == JsonTypeInfoKind.Dictionary
                ? new() { ["type"] = "object", ["additionalProperties"] = items }
                : new() { ["type"] = "array", ["items"] = items };
        }

        var name = type.Name.Replace("Json", "", StringComparison.Ordinal);
        var properties = info.Properties.Where(property => property.Get is not null).ToList();
        _schemas[name] ??= Annotate(type, new JsonObject
        {
            ["type"] = "object",
            ["required"] = new JsonArray([.. properties.Where(IsRequired).Select(property => (JsonNode)property.Name)]),
            ["properties"] = new JsonObject(properties.Select(property => KeyValuePair.Create<string, JsonNode?>(
                property.Name, Annotate(property.AssociatedParameter!.AttributeProvider!, SchemaOf(TypeOf(property)))))),
        });
        return new() { ["$ref"] = $"#/components/schemas/{name}" };
    }

    private static Type TypeOf(JsonPropertyInfo property) =>
        property.PropertyType == typeof(WireArray) ? ApiJson.Of<WireArrays>().Properties.Single(array => array.Name == property.Name).PropertyType
        : IsInput(property) ? property.PropertyType.GenericTypeArguments[0]
        : property.PropertyType;

    // Responses omit null fields, so a nullable field is optional and never null.
    private static bool IsRequired(JsonPropertyInfo property) =>
        IsInput(property) ? property.AssociatedParameter!.AttributeProvider!.IsDefined(typeof(RequiredAttribute), false) : !property.IsGetNullable;

    private static bool IsInput(JsonPropertyInfo property) => property.PropertyType.Name == typeof(Input<>).Name;

    private static JsonObject Annotate(ICustomAttributeProvider source, JsonObject schema)
    {
        foreach (var attribute in source.GetCustomAttributes(false))
        {
            if (attribute is DescriptionAttribute text)
                schema["description"] = text.Description;
            else if (attribute is OneOfAttribute oneOf)
                schema["enum"] = JsonSerializer.SerializeToNode(oneOf.Values, ApiJson.Of<string[]>());
            else if (attribute is MaxLengthAttribute length)
                schema["maxLength"] = length.Length;
            else if (attribute is RangeAttribute range)
                (schema["minimum"], schema["maximum"]) = ((int)range.Minimum, (int)range.Maximum);
        }

        return schema;
    }
}
