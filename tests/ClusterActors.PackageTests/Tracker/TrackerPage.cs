using System.Text.Json;

namespace ClusterActors.PackageTests.Tracker;

/// <summary>One user's page of the sample Tracker. It has the script <c>probe.js</c> besides its own.</summary>
internal sealed class TrackerPage(BrowserTab tab, bool isPhone) : IDisposable
{
    public BrowserTab Tab => tab;

    public static async Task<TrackerPage> SignInAsync(Browser browser, TrackerFleet fleet, string name, bool isPhone = false)
    {
        // Each host name has its own cookies, and Chromium resolves all of these to loopback.
        var page = new TrackerPage(await browser.OpenAsync($"http://{name}.localhost:{fleet.Balancer.Port}/"), isPhone);
        await page.Tab.SendAsync("Emulation.setDeviceMetricsOverride", new { width = WidthOf(isPhone), height = 800, deviceScaleFactor = 1, mobile = isPhone });
        await page.Tab.SendAsync("Emulation.setTouchEmulationEnabled", new { enabled = isPhone });
        await page.Tab.SendAsync("Emulation.setFocusEmulationEnabled", new { enabled = true });
        await page.SubmitAsync("[name=name]", name);
        await page.Tab.HoldsAcrossLoadsAsync("document.querySelector('.workspaces') !== null");
        return page;
    }

    /// <summary>Creates a workspace with one more member. Both pages then show its board. Returns its id.</summary>
    public async Task<string> ShareWorkspaceAsync(TrackerPage other, string name)
    {
        await SubmitAsync("[name=workspace]", "Launch");
        await tab.ClickAsync(".workspaces li a");
        await GoToAsync("settings");
        await SubmitAsync("[name=member]", name);
        await GoToAsync("board");
        await other.Tab.ClickAsync(".workspaces li a");
        await other.ShowsAsync(".workspace > header b", "Launch");
        return await tab.RunAsync("probe.workspace()");
    }

    public async Task GoToAsync(string page)
    {
        await tab.ClickAsync($"nav [href*={page}]");
        await tab.HoldsAsync($"document.querySelector('main.{page}') !== null");
    }

    /// <summary>Imports 5,000 issues, and returns to the board.</summary>
    public async Task ImportAsync()
    {
        await GoToAsync("settings");
        await tab.ClickAsync(".projects li button");
        await GoToAsync("board");
        await tab.HoldsAsync("probe.total() >= 5000 && !document.querySelector('progress')");
    }

    public async Task OpenAsync(string id)
    {
        await tab.ClickAsync($"#open-{id}");
        await tab.HoldsAsync("document.querySelector('[name=title]') !== null");
    }

    public async Task CloseAsync()
    {
        await tab.ClickAsync(".issue .close");
        await tab.HoldsAsync("!document.querySelector('dialog')");
    }

    /// <summary>Clicks a button that asks first, and confirms.</summary>
    public async Task ConfirmAsync(string button)
    {
        await tab.ClickAsync(button);
        await tab.ClickAsync(".confirm .danger");
    }

    public Task HasFocusAsync(string selector) => tab.HoldsAsync($"document.activeElement.matches('{selector}')");

    /// <summary>Replaces the text of a field.</summary>
    public async Task TypeAsync(string field, string text)
    {
        await tab.SendAsync("Page.bringToFront", new { });
        await tab.HoldsAsync($"document.querySelector('{field}')?.checkVisibility()");
        await tab.RunAsync($"(field => (field.focus(), field.select()))(document.querySelector('{field}'))");
        await tab.SendAsync("Input.insertText", new { text });
    }

    public async Task SubmitAsync(string field, string text)
    {
        await TypeAsync(field, text);
        await tab.RunAsync($"document.querySelector('{field}').form.requestSubmit()");
    }

    public async Task PressKeyAsync(string key)
    {
        await tab.SendAsync("Input.dispatchKeyEvent", new { type = "keyDown", key });
        await tab.SendAsync("Input.dispatchKeyEvent", new { type = "keyUp", key });
    }

    /// <summary>Drags a card to the top of a neighbouring column: on a phone with a finger, and otherwise with the mouse.</summary>
    public async Task DragAsync(string title, int column)
    {
        await tab.SendAsync("Page.bringToFront", new { });
        var (card, target) = ($"probe.card('{title}')", $"document.querySelectorAll('.column')[{column}]");
        await tab.HoldsAsync($"{card}?.checkVisibility()");

        // Other calls keep moving cards, so the pointer may have taken another one. Escape puts that one back.
        await Eventually.HoldsAsync(
            async () =>
            {
                await tab.RunAsync($"{card}.scrollIntoView({{ block: 'center', inline: 'center' }})");
                await DrawnAsync();
                var (x, y) = await CenterAsync($"{card}.querySelector('.grip')");
                await PointerAsync("mousePressed", "touchStart", x, y);
                await PointerAsync("mouseMoved", "touchMove", x - 20, y);
                await DrawnAsync();
                if (await tab.RunAsync($"{card}.dataset.dragged") == "true")
                    return true;
                await PressKeyAsync("Escape");
                await PointerAsync("mouseReleased", "touchEnd", x - 20, y);
                return false;
            },
            () => $"the pointer holds the card {title}");

        // While the middle of that column is outside the screen or near its edge, the pointer waits at the edge, where the page scrolls.
        await tab.RunAsync($"{target}.querySelector('.cards').scrollTop = 0");
        var width = WidthOf(isPhone);
        (double X, double Y) drop = default;
        await Eventually.HoldsAsync(
            async () =>
            {
                drop = await CenterAsync($"{target}.querySelector('h2')");
                var x = drop.X < 60 ? 10 : drop.X > width - 60 ? width - 10 : drop.X;
                await PointerAsync("mouseMoved", "touchMove", x, drop.Y);
                await DrawnAsync();
                return x == drop.X && await tab.RunAsync($"{target}.querySelector('[data-drop=true]') !== null") == "true";
            },
            () => $"the card {title} is over column {column}");
        await PointerAsync("mouseReleased", "touchEnd", drop.X, drop.Y);
        await tab.HoldsAsync($"{target}.contains({card})");
    }

    public Task ShowsAsync(string selector, string text) => Eventually.HoldsAsync(
        async () => await TextAsync(selector) == text, () => $"{selector} shows \"{text}\"");

    /// <summary>Returns the texts or values of all matching elements, with commas between them.</summary>
    public Task<string> TextAsync(string selector) => tab.RunAsync(
        $"[...document.querySelectorAll('{selector}')].map(each => each.matches('input, textarea') ? each.value : each.textContent)");

    /// <summary>Waits for the promise of a script, and returns its result as text.</summary>
    public async Task<string> AwaitAsync(string script)
    {
        var reply = await tab.SendAsync("Runtime.evaluate", new { expression = $"{script}.then(String)", awaitPromise = true });
        return (string?)reply["result"]?["result"]?["value"] ?? throw new InvalidOperationException($"{script}: {reply}");
    }

    public void Dispose() => tab.Dispose();

    private static int WidthOf(bool isPhone) => isPhone ? 390 : 1280;

    // The page reads the pointer in one frame, and React renders the result before the next one.
    private Task<string> DrawnAsync() =>
        AwaitAsync("new Promise(resolve => requestAnimationFrame(() => requestAnimationFrame(() => requestAnimationFrame(resolve))))");

    private async Task<(double X, double Y)> CenterAsync(string element)
    {
        var point = JsonElement.Parse(
            await tab.RunAsync($"(box => JSON.stringify([box.x + box.width / 2, box.y + box.height / 2]))({element}.getBoundingClientRect())"));
        return (point[0].GetDouble(), point[1].GetDouble());
    }

    private async Task PointerAsync(string mouse, string touch, double x, double y)
    {
        if (isPhone)
            await tab.SendAsync("Input.dispatchTouchEvent", new { type = touch, touchPoints = touch == "touchEnd" ? [] : new[] { new { x, y } } });
        else
            await tab.SendAsync("Input.dispatchMouseEvent", new { type = mouse, x, y, button = "left", clickCount = 1 });
    }
}
