// The main of the link tests. They only check that a library's symbols resolve.
int main() {
    return 0;
}
