/* tracker.h - the part of auctionload.c for the workload tracker: its requests, and the list that each page keeps and checks. */

static long issue_with(long rank, int lot) { return (rank + OPEN_ISSUES) * RANK_STRIDE % OPEN_ISSUES * 2 * PROJECTS + lot % PROJECTS; }

static void send_query(struct page *page)
{
    int workspace = lot_of(page) / PROJECTS, project = lot_of(page) % PROJECTS;
    if (hub == ROOMS)
        send_message(page, "{\"type\":4,\"invocationId\":\"w\",\"target\":\"ClusterActors.Query\",\"arguments\":[\"workspace\",\"workspace-%d\","
                     "\"FindIssues\",{\"project\":\"project-%d\",\"status\":\"open\"}]}", workspace, project);
    else
        send_message(page, "{\"type\":1,\"invocationId\":\"w\",\"target\":\"Watch\",\"arguments\":[\"workspace-%d\",\"project-%d\",\"open\"]}",
                     workspace, project);
}

static void send_edit(struct page *page)
{
#define TITLE "\"Revision %ld of what has to be done\""
    int workspace = lot_of(page) / PROJECTS;
    long rank = clicks[page->first_click].rank, id = issue_with(rank, lot_of(page));
    if (hub == ROOMS)
        send_message(page, "{\"type\":1,\"invocationId\":\"b\",\"target\":\"ClusterActors.Call\",\"arguments\":[\"workspace\",\"workspace-%d\","
                     "\"EditIssue\",{\"id\":%ld,\"title\":" TITLE ",\"rank\":%ld},\"command(%016x%016x,%ld,%ld)\"]}",
                     workspace, id, rank, rank, session, number_of(page), page->bid_number, page->bid_number);
    else
        send_message(page, "{\"type\":1,\"invocationId\":\"b\",\"target\":\"Edit\",\"arguments\":[\"workspace-%d\",%ld," TITLE ",%ld]}",
                     workspace, id, rank, rank);
}

/* Returns the rank of the issue at which a text begins. */
static long checked_rank(const struct page *page, const char *issue)
{
    const char *title = strstr(issue, "\"Revision ");
    long rank = number_after(issue, "\"rank\":");
    if (number_after(issue, "{\"id\":") != issue_with(rank, lot_of(page)) || !title || atol(title + strlen("\"Revision ")) != rank)
        die("list %d has the wrong row %.200s", lot_of(page), issue);
    return rank;
}

static void insert_rank(struct page *page, int index, long rank)
{
    if (index > page->listed || page->listed == 2 * LISTED) die("list %d has %d rows, and gets another at %d", lot_of(page), page->listed, index);
    memmove(page->ranks + index + 1, page->ranks + index, (size_t)(page->listed++ - index) * sizeof(long));
    page->ranks[index] = rank;
}

static void replace_list(struct page *page, const char *list)
{
    for (page->listed = 0; (list = strstr(list + 1, "{\"id\":"));) insert_rank(page, page->listed, checked_rank(page, list));
}

static void sort_in(struct page *page, long rank)
{
    int index = 0;
    while (index < page->listed && page->ranks[index] > rank) index++;
    if (index == page->listed || page->ranks[index] == rank) return;
    insert_rank(page, index, rank);
    page->listed--;
}

/* Of the changes within a row, it follows only the rank. */
static void patch_list(struct page *page, const char *operation)
{
    while ((operation = strstr(operation + 1, "{\"op\":"))) {
        char *path = strstr(operation, "\"path\":\"") + strlen("\"path\":\"");
        if (*path == '"') {
            replace_list(page, path);
            continue;
        }
        int index = (int)strtol(path + 1, &path, 10);
        if (begins(operation, "{\"op\":\"add\"")) insert_rank(page, index, checked_rank(page, path));
        else if (index >= page->listed) die("list %d has no row for %.200s", lot_of(page), operation);
        else if (begins(operation, "{\"op\":\"remove\""))
            memmove(page->ranks + index, page->ranks + index + 1, (size_t)(--page->listed - index) * sizeof(long));
        else if (*path == '"') page->ranks[index] = checked_rank(page, path);
        else if (begins(path, "/rank\"")) page->ranks[index] = number_after(path, "\"value\":");
    }
}

static long price_of_list(struct page *page, const char *message)
{
    int top = LISTED - 1;
    if (hub == ROOMS) patch_list(page, message);
    else if (!begins(message, "{\"type\":1,\"target\":\"Row\"")) replace_list(page, message);
    else sort_in(page, checked_rank(page, message));
    if (page->listed != LISTED) die("list %d has %d rows after %.200s", lot_of(page), page->listed, message);
    while (top > 0 && page->ranks[top - 1] == page->ranks[top] + 1) top--;
    return page->ranks[top];
}
